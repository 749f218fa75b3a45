// Offers to send the alerts to the notification targets of Proxmox VE.
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/config/program_file.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <string>

namespace inquest::cli::setup {
namespace {

/// Empty if it is not installed.
std::string proxmox_notify_program() {
    for (const char* const folder : {"/usr/sbin/", "/usr/local/sbin/"}) {
        std::string program = std::string(folder) + "inquest-notify-proxmox";
        if (!config::program_fault(program)) return program;
    }
    return "";
}

}  // namespace

void offer_proxmox_notifications(const Session& session) {
    const std::string program = proxmox_notify_program();
    if (!proxmox::is_installed() || program.empty() || !session.host().notify.empty()) return;
    heading("Notifications");
    tell(
        "Inquest can send its alerts, such as a lost node or a VM that stays down, to the targets "
        "under Datacenter > Notifications. By default Proxmox VE mails them to root@pam.");
    if (session.is_daemon_running()) tell("inquestd restarts for this. The VMs keep running.");
    if (session.offers("notify_proxmox", "Send alerts through Proxmox VE?"))
        session.add_to_node_file("[alerts]\nnotify = \"" + program + "\"\n");
}

}  // namespace inquest::cli::setup
