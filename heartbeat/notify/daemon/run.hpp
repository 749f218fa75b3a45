// The daemon, from its lock to its last signal.
#pragma once

#include <filesystem>

namespace inquest::notify {

inline constexpr const char* program_name = "inquest-notifyd";

struct Folders {
    std::filesystem::path etc = "/etc/inquest";
    std::filesystem::path state = "/var/lib/inquest";
    std::filesystem::path run = "/run/inquest";
};

/// Serves until SIGTERM or SIGINT. Throws where it cannot start or go on.
void run(const Folders& folders);

}  // namespace inquest::notify
