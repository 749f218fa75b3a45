# Proxmox VE's notification system. A target that works writes a line of JSON to
# /var/log/notifications. The templates may use only {{name}}.
# /run/notification-targets lists the targets that the matchers choose, each named after what it
# does: works, fails, hangs, disabled or missing. Without that file one target works.
package PVE::Notify;
use strict;
use warnings;

use JSON::PP;
use POSIX ();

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

my %LOGGED = (
    works => 'INFO: notified via target `works`',
    fails => 'ERROR: could not notify via target `fails`: Connection refused',
    disabled => "INFO: skipping disabled target 'disabled'",
    missing => "ERROR: could not notify via target 'missing', it does not exist",
);

sub chosen_targets {
    open my $file, '<', '/run/notification-targets' or return 'works';
    return map { split } <$file>;
}

sub read_config { return bless {}, 'PVE::RS::Notify' }

# As from pve-cluster 9.1.12 on. The queue's worker tries once, and the caller learns nothing.
sub notify {
    my ($severity, $name, $data, $fields, $config) = @_;
    return deliver($severity, $name, $data, $fields) if ref $config eq 'PVE::RS::Notify';
    return if fork // die "cannot fork: $!\n";
    POSIX::dup2(POSIX::open('/dev/null', POSIX::O_WRONLY()), $_) for 1, 2;
    eval { deliver($severity, $name, $data, $fields) };
    POSIX::_exit(0);
}

sub deliver {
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
    for my $target (chosen_targets()) {
        sleep 1 while $target eq 'hangs';
        if ($target eq 'works') {
            open my $log, '>>', '/var/log/notifications' or die "/var/log/notifications: $!\n";
            print $log encode_json(\%sent), "\n";
        }
        # The library is written in Rust. It logs past Perl's handles, and returns no failure.
        my $line = "$LOGGED{$target}\n";
        POSIX::write(2, $line, length $line);
    }
}

1;
