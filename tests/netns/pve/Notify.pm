# Proxmox VE's notification system, with one target that takes everything: a line of JSON in
# /var/log/notifications. The templates may use only {{name}}.
package PVE::Notify;
use strict;
use warnings;

use JSON::PP;

my $TEMPLATES = '/etc/pve/notification-templates/default';
my %ENTITY = ('&' => '&amp;', '<' => '&lt;', '>' => '&gt;', '"' => '&quot;', "'" => '&#x27;');

# Handlebars escapes only in the HTML body.
sub render {
    my ($file, $data) = @_;
    open my $template, '<', "$TEMPLATES/$file" or die "no template $file\n";
    my $text = do { local $/; <$template> };
    $text =~ s!\{\{(.*?)\}\}!
        my $name = $1;
        exists $data->{$name} or die "$file: no value for $name\n";
        my $value = $data->{$name} // '';
        $file =~ /html/ ? $value =~ s/([&<>"'])/$ENTITY{$1}/gr : $value;
    !ge;
    return $file =~ /subject/ ? $text =~ tr/\n/ /r : $text;
}

sub notify {
    my ($severity, $name, $data, $fields) = @_;
    $severity =~ /^(info|notice|warning|error|unknown)$/ or die "unknown variant `$severity`\n";
    die "invalid type, expected a string\n" if grep { !defined || ref } values %$fields;
    my %sent = (
        severity => $severity,
        fields => $fields,
        subject => render("$name-subject.txt.hbs", $data),
        text => render("$name-body.txt.hbs", $data),
        html => render("$name-body.html.hbs", $data),
    );
    open my $log, '>>', '/var/log/notifications' or die "/var/log/notifications: $!\n";
    print $log encode_json(\%sent), "\n";
}

1;
