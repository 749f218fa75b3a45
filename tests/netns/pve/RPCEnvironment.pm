# Proxmox VE's tasks, as fork_worker in RESTEnvironment.pm runs them for a command line.
package PVE::RPCEnvironment;
use strict;
use warnings;

my $environment;

sub setup_default_cli_env { $environment = bless {}, shift; }
sub get { return $environment // die "REST environment not initialized\n"; }

# A task that fails does not fail its caller. Its status goes to the list, in one line.
sub fork_worker {
    my ($self, $type, $id, $user, $work) = @_;
    open my $log, '>>', "/var/log/pve-task-$type-$id" or die "$!\n";
    local *STDOUT = $log;
    my $status = eval { $work->(); 'OK' } // $@ =~ s/\n$//r =~ s/\n/ /gr;
    open my $list, '>>', '/var/log/pve-tasks' or die "$!\n";
    print $list "$type:$id: $status\n";
}

1;
