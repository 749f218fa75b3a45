# PVE::CLI::qm, as far as `qm migrate ID NODE` uses it. pve_migrate.py does the work of
# get_ssh_info, unless the caller has replaced that function.
package PVE::CLI::qm;
use strict;

sub PVE::SSHInfo::get_ssh_info { return {name => $_[0], network => $_[1], ip => ''}; }

sub run_cli_handler {
    my (undef, undef, $node, %options) = (@ARGV, 1);
    my $info = PVE::SSHInfo::get_ssh_info($node, $options{'--migration_network'});
    die "Host key verification failed.\n" if $info->{name} ne $node;
    $ENV{SSH_INFO_IP} = $info->{ip};
    exec 'qm', @ARGV;
}

1;
