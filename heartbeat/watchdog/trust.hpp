// What this machine is, as far as it matters to a watchdog.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::watchdog {

/// Why other nodes must not rely on this machine to reset itself, as a phrase; nothing if they may.
/// If the machine can be paused together with its watchdog, its guests run on afterwards.
/// A file that cannot be read is such a reason. Tests put `root` in front of /proc, /sys and /etc.
std::optional<std::string> why_no_reset_is_certain(const std::filesystem::path& root = "/");

}  // namespace inquest::watchdog
