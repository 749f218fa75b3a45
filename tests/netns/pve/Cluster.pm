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

1;
