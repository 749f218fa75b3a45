#include "vmguard/system_state.hpp"

#include "heartbeat/service/program_output.hpp"

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include <chrono>
#include <cstdlib>
#include <memory>
#include <string>

namespace inquest::vmguard {
namespace {

constexpr auto systemd_timeout = std::chrono::seconds(5);

/// Needs neither a child process, which systemd may kill, nor the D-Bus daemon, which may have
/// stopped. Empty: no answer.
std::string state_by_socket() {
    sd_bus* opened = nullptr;
    if (::sd_bus_new(&opened) < 0) return "";
    const std::unique_ptr<sd_bus, decltype(&::sd_bus_close_unref)> bus(opened,
                                                                       ::sd_bus_close_unref);
    ::sd_bus_set_method_call_timeout(opened, std::chrono::microseconds(systemd_timeout).count());
    char* answer = nullptr;
    if (::sd_bus_set_address(opened, "unix:path=/run/systemd/private") < 0 ||
        ::sd_bus_start(opened) < 0 ||
        ::sd_bus_get_property_string(
            opened, "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
            "org.freedesktop.systemd1.Manager", "SystemState", nullptr, &answer) < 0)
        return "";
    const std::unique_ptr<char, decltype(&std::free)> owned(answer, std::free);
    return answer;
}

/// systemd does not promise its private socket to others, so its own client is the second way.
std::string state_by_systemctl() {
    const std::string line =
        service::output_of({"systemctl", "is-system-running"}, systemd_timeout).text;
    const std::string state = line.substr(0, line.find('\n'));
    return state == "unknown" ? "" : state;
}

}  // namespace

SystemState ask_system_state() {
    std::string state = state_by_socket();
    if (state.empty()) state = state_by_systemctl();
    if (state == "stopping") return SystemState::stopping;
    return state.empty() && ::sd_booted() != 0 ? SystemState::unknown : SystemState::staying_up;
}

}  // namespace inquest::vmguard
