// Serves the status page behind the log-in of Proxmox VE.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/commands/notes_link.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <chrono>
#include <filesystem>
#include <string>

namespace inquest::cli::setup {
namespace {

void link_page_in_notes(const std::string& port) {
    if (!add_notes_link(port))
        tell(
            "warning: the datacenter's Notes cannot be written. Run `inquest setup` again when "
            "`pvecm status` shows a quorum.");
}

bool is_page_port_open(const std::string& port) {
    const std::string filter = "sport = :" + port;
    return !service::output_of({"ss", "-Htln", filter.c_str()}, std::chrono::seconds(10))
                .text.empty();
}

void restart_page() {
    std::error_code ignored;
    if (!std::filesystem::exists("/run/systemd/system", ignored))
        return tell("Restart inquest-webd to serve the page.");
    if (!service::succeeds({"systemctl", "restart", "inquest-webd"}))
        tell("warning: inquest-webd has not restarted; see `journalctl -u inquest-webd`.");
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

void set_up_proxmox_page(const Session& session) {
    if (!proxmox::is_installed()) return;
    const bool is_new =
        !config::proxmox_page(session.command.etc).is_set && session.says_yes("proxmox_page");
    if (is_new) set_proxmox_page(session);
    const auto endpoint = config::proxmox_page(session.command.etc).endpoint;
    if (!endpoint) return;
    const std::string port = std::to_string(endpoint->port);
    if (is_new || !is_page_port_open(port)) restart_page();
    link_page_in_notes(port);
    open_page_port(session, port);
}

}  // namespace inquest::cli::setup
