# PVE::CLI::qm, as far as `qm start` and `qm migrate` use it. pve_migrate.py does the work of
# get_ssh_info, unless the caller has replaced that function.
package PVE::CLI::qm;
use strict;

# The real one loads all of qm here, and reads /etc/pve only in run_cli_handler.
sleep 1;
$ENV{QM_IS_LOADED} = 1;

sub PVE::SSHInfo::get_ssh_info { return {name => $_[0], network => $_[1], ip => ''}; }

sub run_cli_handler {
    exec 'qm', @ARGV if $ARGV[0] ne 'migrate';
    my (undef, undef, $node, %options) = (@ARGV, 1);
    my $info = PVE::SSHInfo::get_ssh_info($node, $options{'--migration_network'});
    die "Host key verification failed.\n" if $info->{name} ne $node;
    $ENV{SSH_INFO_IP} = $info->{ip};
    exec 'qm', @ARGV;
}

1;
