#include "heartbeat/cli/setup/step_page.hpp"

#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/service/program_output.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <string>

namespace inquest::cli::setup {
namespace {

constexpr const char* page_drop_in = "/etc/systemd/system/inquest-webd.service.d/proxmox.conf";

/// pvesh would show the notes in its arguments, and overwrite an edit that comes in between.
constexpr const char* notes_script = R"(
use strict;
use PVE::Cluster;
use PVE::DataCenterConfig;
my ($file, $page, $port) = ('datacenter.cfg', '/pve2/js/inquest.html', @ARGV);
PVE::Cluster::cfs_update();
PVE::Cluster::cfs_lock_file($file, undef, sub {
    my $options = PVE::Cluster::cfs_read_file($file);
    my $notes = $options->{description} // '';
    return if index($notes, $page) >= 0;
    $options->{description} = ($notes eq '' ? '' : "$notes\n")
        . qq{<a href="$page?port=$port" target="_blank">Inquest: health and failovers</a>\n};
    PVE::Cluster::cfs_write_file($file, $options);
});
die $@ if $@;
)";

void link_page_in_notes(const std::string& port) {
    const service::ProgramOutput output =
        service::output_of({"perl", "-e", notes_script, port.c_str()}, std::chrono::minutes(2));
    if (output.has_failed || output.is_late)
        tell(
            "warning: the datacenter's Notes cannot be written. Run `inquest setup` again when "
            "`pvecm status` shows a quorum.");
}

void restart_page_with_certificate() {
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(page_drop_in).parent_path(), ignored);
    write(page_drop_in,
          "# For proxmox_page in node.toml: this group may read the node's certificate.\n"
          "[Service]\nSupplementaryGroups=www-data\n",
          files::Readers::everybody);
    if (!std::filesystem::exists("/run/systemd/system", ignored))
        return tell("Restart inquest-webd to serve the page.");
    if (!service::succeeds({"systemctl", "daemon-reload"}) ||
        !service::succeeds({"systemctl", "restart", "inquest-webd"}))
        tell("warning: inquest-webd has not restarted; see `journalctl -u inquest-webd`.");
}

bool accepts_proxmox_page(const Session& session) {
    // Release 0.4 rejects the key, and a node may go back to it until the level has risen.
    if (!has_level_4(session, session.state(), "proxmox_page")) return false;
    heading("Status page");
    tell(fmt::format(
        "Inquest can show its read-only page on HTTPS port {} to everybody who is logged in to "
        "Proxmox with Sys.Audit. The datacenter's Notes get a link to it.",
        config::proxmox_page_port));
    return session.offers("proxmox_page", "Serve the page behind Proxmox's log-in?");
}

void set_proxmox_page(const Session& session) {
    std::error_code ignored;
    const bool has_ipv6 = std::filesystem::exists("/proc/net/if_inet6", ignored);
    const std::string text = config::with_proxmox_page(
        session.node_text(), {has_ipv6 ? "::" : "0.0.0.0", config::proxmox_page_port});
    // This stops the wizard if the new text is invalid.
    session.host_with(text);
    write(session.command.etc / "node.toml", text, files::Readers::everybody);
}

}  // namespace

void offer_proxmox_page(const Session& session) {
    if (!proxmox::is_installed()) return;
    const bool is_new =
        !config::proxmox_page(session.command.etc).is_set && accepts_proxmox_page(session);
    if (is_new) set_proxmox_page(session);
    const auto endpoint = config::proxmox_page(session.command.etc).endpoint;
    if (!endpoint) return;
    std::error_code ignored;
    if (is_new || !std::filesystem::exists(page_drop_in, ignored)) restart_page_with_certificate();
    link_page_in_notes(std::to_string(endpoint->port));
    offer_page_firewall_rules(session, std::to_string(endpoint->port));
}

}  // namespace inquest::cli::setup
