# The Perl interface of Proxmox VE, as far as a start without a quorum uses it.
package PVE::QemuServer;
use strict;

sub PVE::Storage::config { return {}; }

sub vm_start {
    my ($storages, $id, $settings, $migration) = @_;
    my $volumes = delete $migration->{offline_volumes} // {};
    exec 'qm', 'vm_start', $id, %$settings, %$migration, %$volumes;
}

1;
