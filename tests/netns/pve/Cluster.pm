# Proxmox VE's client of pmxcfs. It knows the cluster only after cfs_update.
package PVE::Cluster;
use strict;
use warnings;

my $cluster_info = {};

sub get_clinfo { return $cluster_info; }

# The stand-in has no bulk actions of the datacenter, and lists no tasks.
sub get_tasklist { return []; }

sub cfs_update {
    -e '/etc/pve/.members' or die "ipcc_send_rec[1] failed: Connection refused\n";
    $cluster_info = { cluster => { name => 'lab' } };
}

my %formats;

sub cfs_register_file {
    my ($name, $parser, $writer) = @_;
    $formats{$name} = { parser => $parser, writer => $writer };
}

sub cfs_read_file {
    my ($name) = @_;
    my $is_there = open my $file, '<', "/etc/pve/$name";
    return $formats{$name}{parser}->($is_there ? join('', <$file>) : '');
}

sub cfs_write_file {
    my ($name, $data) = @_;
    open my $file, '>', "/etc/pve/$name" or die "unable to open file '$name' - $!\n";
    print $file $formats{$name}{writer}->($data);
}

# Leaves an error in $@, like the real one, but takes no lock.
sub cfs_lock_file {
    my ($name, $timeout, $code) = @_;
    return eval { $code->() };
}

1;
