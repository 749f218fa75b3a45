# The Perl interface of Proxmox VE, as far as a start without a quorum uses it.
package PVE::QemuServer;
use strict;

sub PVE::Storage::config { return {}; }

sub vm_start {
    my ($storages, $id, $settings, $migration) = @_;
    # qm reads the file, so one key stands for all of its pending changes.
    return vm_start_nolock($storages, $id, {pending => {all => 1}}, $settings, $migration);
}

sub vm_start_nolock {
    my ($storages, $id, $conf, $settings, $migration) = @_;
    $settings->{skippending} = 1 if !keys %{$conf->{pending}};
    my $volumes = delete $migration->{offline_volumes} // {};
    exec 'qm', 'vm_start', $id, %$settings, %$migration, %$volumes;
}

1;
