// The daemon: its parts put together, from the lock to the last signal.
#pragma once

#include "vmguard/libvirt/migration_route.hpp"

#include <filesystem>
#include <string>

namespace inquest::vmguard {

struct Settings {
    std::filesystem::path run = "/run/inquest";
    std::filesystem::path state = "/var/lib/libvirt/inquest";
    std::string libvirt = "qemu:///system";
    std::string move = default_migration_uri;  ///< {}: the other node's address
    unsigned shutdown_seconds = 60;            ///< for a guest that is asked to shut down
    std::filesystem::path etc = "/etc/inquest";
};

/// Serves until SIGTERM or SIGINT, and returns the exit code. Guests go on, unless systemd stops
/// the machine: then they are handed over first. Throws Failure while it starts.
int run(const Settings& settings);

}  // namespace inquest::vmguard
