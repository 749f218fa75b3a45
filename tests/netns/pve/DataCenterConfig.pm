# datacenter.cfg: the notes are comments at its top, and the options follow.
package PVE::DataCenterConfig;
use strict;
use warnings;
use PVE::Cluster;

sub parse_datacenter_config {
    my ($raw) = @_;
    my $notes = join '', map { s/%([0-9A-F]{2})/chr hex $1/ger . "\n" } $raw =~ /^#(.*)$/mg;
    return { $raw =~ /^([\w-]+): (.*)$/mg, description => $notes };
}

sub write_datacenter_config {
    my ($options) = @_;
    my @notes = split /\n/, delete $options->{description};
    s/([^ -~]|[:%])/sprintf '%%%02X', ord $1/ge for @notes;
    return join '', (map { "#$_\n" } @notes), "\n",
        map { "$_: $options->{$_}\n" } sort keys %$options;
}

PVE::Cluster::cfs_register_file('datacenter.cfg', \&parse_datacenter_config,
    \&write_datacenter_config);

1;
