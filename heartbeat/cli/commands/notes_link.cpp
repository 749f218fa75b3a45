#include "heartbeat/cli/commands/notes_link.hpp"

#include "heartbeat/base/service/program_output.hpp"

#include <chrono>

namespace inquest::cli {
namespace {

/// pvesh would show the notes in its arguments, and overwrite an edit that comes in between.
constexpr const char* notes_script = R"(
use strict;
use PVE::Cluster;
use PVE::DataCenterConfig;
my ($file, $page, $port) = ('datacenter.cfg', '/pve2/js/inquest.html', @ARGV);
my $mark = '/etc/pve/inquest/notes-linked';
exit if $port && -e $mark;
PVE::Cluster::cfs_update();
PVE::Cluster::cfs_lock_file($file, undef, sub {
    my $options = PVE::Cluster::cfs_read_file($file);
    my $notes = my $former = $options->{description} // '';
    if (!$port) {
        $notes =~ s{<a href="\Q$page\E[^<>]*>[^<>]*</a>}{}g;
    } elsif (index($notes, $page) < 0) {
        $notes .= ($notes eq '' ? '' : "\n")
            . qq{<a href="$page?port=$port" target="_blank">Inquest: health and failovers}
            . qq{ (log in on a node that runs Inquest)</a>\n};
    }
    $options->{description} = $notes;
    PVE::Cluster::cfs_write_file($file, $options) if $notes ne $former;
    return unlink $mark if !$port;
    mkdir '/etc/pve/inquest';
    open my $made, '>', $mark or die "$mark: $!\n";
});
die $@ if $@;
)";

/// An empty port removes the link.
bool edit_notes_link(const char* port) {
    const service::ProgramOutput output =
        service::output_of({"perl", "-e", notes_script, port}, std::chrono::minutes(2));
    return !output.has_failed && !output.is_late;
}

}  // namespace

bool add_notes_link(const std::string& port) { return edit_notes_link(port.c_str()); }

bool remove_notes_link() { return edit_notes_link(""); }

}  // namespace inquest::cli
