#include "heartbeat/cli/commands/vm_devices.hpp"

#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <chrono>
#include <unistd.h>
#include <vector>

namespace inquest::cli {
namespace {

constexpr Duration edit_timeout = std::chrono::seconds(30);

struct MissingDevices {
    bool panic = false;
    bool watchdog = false;
};

bool wants_devices(const std::string& name, MissingDevices missing) {
    if (!missing.panic && !missing.watchdog) return false;
    const std::string devices = !missing.watchdog ? "a panic device"
                                : !missing.panic  ? "a watchdog"
                                                  : "a panic device and a watchdog";
    say("With " + devices + ", a guest whose kernel fails is restarted.\n");
    return may_go_on("Add " + devices + " to " + name + "?");
}

void report_edit(const std::string& name, MissingDevices added,
                 const service::ProgramOutput& edit) {
    if (edit.has_failed) return say("The devices were not added. " + edit.text + "\n");
    say("Added. That takes effect at the next start of " + name + ", not at a reboot.\n");
    if (added.watchdog)
        say("The guest must feed the watchdog: on Linux, set RuntimeWatchdogSec= in "
            "systemd-system.conf(5).\n");
}

/// Both devices are those of x86.
void offer_on_libvirt(const std::string& name) {
    std::string xml = service::output_of({"virsh", "-c", "qemu:///system", "dumpxml", "--inactive",
                                          "--security-info", "--domain", name.c_str()},
                                         edit_timeout)
                          .text;
    const auto has = [&](const char* text) { return xml.find(text) != xml.npos; };
    if (!has("\n  </devices>") || !has("arch='x86_64'")) return;
    const MissingDevices missing{!has("\n    <panic"), !has("\n    <watchdog")};
    if (!wants_devices(name, missing)) return;
    xml.insert(xml.rfind("\n  </devices>"),
               std::string(missing.panic ? "<panic model='isa'/>" : "") +
                   (missing.watchdog ? "<watchdog model='i6300esb' action='reset'/>" : ""));
    report_edit(name, missing,
                service::output_of({"virsh", "-c", "qemu:///system", "define", "/dev/stdin"},
                                   edit_timeout, service::Errors::kept, xml));
}

/// Only qmeventd gets QEMU's events, so the guard would miss a reset. It sees a pause, and restarts
/// the VM. Proxmox VE has no option for a panic device.
void offer_on_proxmox(const std::string& id) {
    const proxmox::Surveyed cluster = proxmox::survey_in_time();
    if (!cluster) return;
    const proxmox::Guest& guest = cluster->guest(id);
    if (guest.node != cluster->self || guest.is_container) return;
    std::string args = proxmox::value_of(guest.settings, "args");
    const MissingDevices missing{args.find("pvpanic") == args.npos,
                                 !guest.settings.contains("watchdog")};
    if (!wants_devices(id, missing)) return;
    args += args.empty() ? "-device pvpanic" : " -device pvpanic";
    std::vector<const char*> words{"qm", "set", id.c_str()};
    if (missing.panic) words.insert(words.end(), {"--args", args.c_str()});
    if (missing.watchdog) words.insert(words.end(), {"--watchdog", "model=i6300esb,action=pause"});
    report_edit(id, missing, service::output_of(words, edit_timeout, service::Errors::kept));
}

}  // namespace

void offer_failure_devices(const std::string& name) {
    if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1) return;
    if (proxmox::is_installed()) return offer_on_proxmox(name);
    offer_on_libvirt(name);
}

}  // namespace inquest::cli
