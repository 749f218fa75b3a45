// Whether other nodes may rely on this machine's reset. Tests put `root` in front of /proc, /sys
// and /etc.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/settings/self_fencing.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::watchdog {

/// Why they must not, as a phrase; nothing if they may. If the machine can be paused together with
/// its watchdog, its guests run on afterwards. A file that cannot be read is such a reason.
std::optional<std::string> why_no_reset_is_certain(const std::filesystem::path& root = "/");

inline constexpr const char* softdog_doubt = "softdog depends on the kernel that it must reset";

/// The same for a watchdog of this kind on this machine. `trusted_because` overrules it.
std::optional<std::string> doubt_about(WatchdogKind kind, const std::filesystem::path& root = "/");

/// With or without watchdog-mux. Its timer is an interrupt of one processor. If that one hangs with
/// its interrupts off, the timer never fires, and the guests write on from the other processors.
bool is_softdog(WatchdogKind kind, const std::filesystem::path& root = "/");

/// The wizard of release 0.5 wrote this `trusted_because` by default, so it is no person's reason.
inline constexpr std::string_view former_default_reason =
    "accepted in inquest setup; Proxmox VE's HA relies on it too";

bool overrules_doubt(std::string_view trusted_because, Level level = supported_level);

/// True for a virtual machine, and for one that may be.
bool can_be_paused(const std::filesystem::path& root = "/");

/// By its name alone, without opening it: softdog behind a device file passes for hardware.
WatchdogKind expected_kind(const config::WatchdogConfig& watchdog);

/// What the node will commit once it has opened that watchdog.
Trusted expected_trust(const config::WatchdogConfig& watchdog,
                       const std::filesystem::path& root = "/");

}  // namespace inquest::watchdog
