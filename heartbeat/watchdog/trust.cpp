#include "heartbeat/watchdog/trust.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/watchdog/board.hpp"
#include "heartbeat/watchdog/drivers.hpp"

#include <fmt/format.h>

#include <system_error>

namespace inquest::watchdog {
namespace {

constexpr std::size_t cpuinfo_bytes = 64 * 1024;  ///< the first processor is enough

std::string unknown_whether(const char* risk, const std::filesystem::path& file,
                            const std::error_code& error) {
    return fmt::format("{} cannot be read ({}), so this node may be {}", file.string(),
                       error.message(), risk);
}

std::optional<std::string> why_pausable(const std::filesystem::path& root) {
    constexpr const char* risk = "a virtual machine";
    constexpr const char* is_virtual = "this node is a virtual machine, which can be paused";
    const std::filesystem::path cpuinfo = root / "proc/cpuinfo";
    const auto processors = files::read_start(cpuinfo, cpuinfo_bytes);
    if (!processors) return unknown_whether(risk, cpuinfo, processors.error());
    if (processors->find(" hypervisor") != std::string::npos) return is_virtual;
    const std::filesystem::path hypervisor = root / "sys/hypervisor/type";
    std::error_code error;
    if (std::filesystem::exists(hypervisor, error)) return is_virtual;
    if (error) return unknown_whether(risk, hypervisor, error);
    return std::nullopt;
}

/// `systemctl mask sleep.target` makes a link to /dev/null.
bool is_kept_from_sleep(const std::filesystem::path& root) {
    std::error_code error;
    return std::filesystem::read_symlink(root / "etc/systemd/system/sleep.target", error) ==
           "/dev/null";
}

std::optional<std::string> why_suspendable(const std::filesystem::path& root) {
    if (is_kept_from_sleep(root)) return std::nullopt;
    const std::filesystem::path file = root / "sys/power/state";
    const auto states = files::read_start(file);
    // A kernel without power management has no such file.
    if (!states && states.error() == std::errc::no_such_file_or_directory) return std::nullopt;
    if (!states) return unknown_whether("suspended", file, states.error());
    if (states->empty()) return std::nullopt;
    return "this machine can be suspended (`systemctl mask sleep.target` forbids it)";
}

}  // namespace

std::optional<std::string> why_no_reset_is_certain(const std::filesystem::path& root) {
    if (auto pausable = why_pausable(root)) return pausable;
    return why_suspendable(root);
}

std::optional<std::string> doubt_about(WatchdogKind kind, const std::filesystem::path& root) {
    if (is_softdog(kind, root)) return softdog_doubt;
    if (kind == WatchdogKind::shared) return "watchdog-mux times its clients by the wall clock";
    return why_no_reset_is_certain(root);
}

bool is_softdog(WatchdogKind kind, const std::filesystem::path& root) {
    return kind == WatchdogKind::software ||
           (kind == WatchdogKind::shared && driver_of_mux(root) == softdog_identity);
}

bool overrules_doubt(std::string_view trusted_because, Level level) {
    return !trusted_because.empty() && (level < 5 || trusted_because != former_default_reason);
}

bool can_be_paused(const std::filesystem::path& root) { return why_pausable(root).has_value(); }

WatchdogKind expected_kind(const config::WatchdogConfig& watchdog) {
    if (watchdog.door == WatchdogDoor::mux) return WatchdogKind::shared;
    return watchdog.path.ends_with(softdog_identity) ? WatchdogKind::software
                                                     : WatchdogKind::hardware;
}

Trusted expected_trust(const config::WatchdogConfig& watchdog, const std::filesystem::path& root) {
    const bool is_trusted =
        overrules_doubt(watchdog.trusted_because) || !doubt_about(expected_kind(watchdog), root);
    return is_trusted ? Trusted::yes : Trusted::no;
}

}  // namespace inquest::watchdog
