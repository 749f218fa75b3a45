#include "vmguard/system_state.hpp"

#include "heartbeat/base/service/program_output.hpp"

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>

namespace inquest::vmguard {
namespace {

constexpr auto systemd_timeout = std::chrono::seconds(5);

using SystemdBus = std::unique_ptr<sd_bus, decltype(&::sd_bus_close_unref)>;

/// Needs neither a child process, which systemd may kill, nor the D-Bus daemon, which may have
/// stopped. Null: no connection.
SystemdBus connect_to_systemd() {
    sd_bus* opened = nullptr;
    if (::sd_bus_new(&opened) < 0) return {nullptr, ::sd_bus_close_unref};
    SystemdBus bus(opened, ::sd_bus_close_unref);
    ::sd_bus_set_method_call_timeout(opened, std::chrono::microseconds(systemd_timeout).count());
    if (::sd_bus_set_address(opened, "unix:path=/run/systemd/private") < 0 ||
        ::sd_bus_start(opened) < 0)
        bus.reset();
    return bus;
}

/// The time limit of the target's job; nothing: it has no job, or systemd does not answer.
std::optional<Duration> job_time_limit(sd_bus* bus, const std::string& target) {
    constexpr std::uint64_t day_us = 86'400'000'000;
    const std::string path = "/org/freedesktop/systemd1/unit/" + target + "_2etarget";
    sd_bus_message* reply = nullptr;
    if (::sd_bus_get_property(bus, "org.freedesktop.systemd1", path.c_str(),
                              "org.freedesktop.systemd1.Unit", "Job", nullptr, &reply, "(uo)") < 0)
        return std::nullopt;
    std::uint32_t job = 0;
    const char* job_path = nullptr;
    const bool has_job = ::sd_bus_message_read(reply, "(uo)", &job, &job_path) > 0 && job != 0;
    ::sd_bus_message_unref(reply);
    std::uint64_t limit_us = 0;
    if (!has_job || ::sd_bus_get_property_trivial(bus, "org.freedesktop.systemd1", path.c_str(),
                                                  "org.freedesktop.systemd1.Unit", "JobTimeoutUSec",
                                                  nullptr, 't', &limit_us) < 0)
        return std::nullopt;
    return std::chrono::microseconds(static_cast<std::int64_t>(std::min(limit_us, day_us)));
}

/// Empty: no answer.
std::string state_by_socket() {
    const SystemdBus bus = connect_to_systemd();
    char* answer = nullptr;
    if (!bus || ::sd_bus_get_property_string(
                    bus.get(), "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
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

MachineStop ask_machine_stop() {
    const SystemdBus bus = connect_to_systemd();
    if (!bus) return {};
    if (const auto limit = job_time_limit(bus.get(), "poweroff")) return {.time_limit = *limit};
    for (const char* target : {"reboot", "kexec", "soft_2dreboot"}) {
        if (const auto limit = job_time_limit(bus.get(), target))
            return {.is_reboot = true, .time_limit = *limit};
    }
    return {};
}

/// A unit of its own waits for the stop jobs that are left, which a direct start may not replace.
bool queue_own_start() {
    const service::ProgramOutput output =
        service::output_of({"systemd-run", "--quiet", "--no-block", "--collect",
                            "--property=After=inquest-guardd.service inquestd.service", "systemctl",
                            "start", "inquestd.service", "inquest-guardd.service"},
                           systemd_timeout);
    return !output.has_failed && !output.is_late;
}

}  // namespace inquest::vmguard
