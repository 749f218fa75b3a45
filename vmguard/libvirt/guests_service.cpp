#include "vmguard/libvirt/guests_service.hpp"

#include "heartbeat/base/service/program_output.hpp"

#include <chrono>
#include <string>

namespace inquest::vmguard {
namespace {

constexpr Duration systemctl_timeout = std::chrono::seconds(5);

/// Null: systemd will not run it.
const char* guests_script() {
    const std::string unit =
        service::output_of(
            {"systemctl", "show", "--property=ActiveState,ExecStop", "libvirt-guests.service"},
            systemctl_timeout)
            .text;
    if (unit.find("ActiveState=active") == std::string::npos) return nullptr;
    for (const char* script :
         {"/usr/lib/libvirt/libvirt-guests.sh", "/usr/libexec/libvirt-guests.sh"}) {
        if (unit.find(std::string("argv[]=") + script + " stop ;") != std::string::npos)
            return script;
    }
    return nullptr;
}

}  // namespace

std::optional<Error> stop_libvirt_guests() {
    const char* script = guests_script();
    if (script == nullptr) return std::nullopt;
    // With its default dependencies systemd starts no unit while the machine shuts down.
    const service::ProgramOutput output =
        service::output_of({"systemd-run", "--quiet", "--wait", "--collect",
                            "--property=DefaultDependencies=no", script, "stop"},
                           std::chrono::hours(24));
    if (!output.has_failed) return std::nullopt;
    return Error{"libvirt-guests has failed"};
}

void restart_libvirt_guests() {
    if (const char* script = guests_script())
        service::output_of({"systemd-run", "--quiet", "--no-block", "--collect", script, "start"},
                           systemctl_timeout);
}

}  // namespace inquest::vmguard
