// Starts inquestd: reads the configuration and the state, then hands over to Daemon.
#pragma once

#include "heartbeat/base/descriptor.hpp"

#include <filesystem>

namespace inquest::daemon {

struct Folders {
    std::filesystem::path etc = "/etc/inquest";
    std::filesystem::path state = "/var/lib/inquest";
    std::filesystem::path run = "/run/inquest";
};

/// Reads the configuration, counts the boot and runs until it is stopped. Everything is checked
/// before anything is opened. `supervisor` is the socket to inquest-keeper, closed if there is
/// none. Throws Failure, or prints the complaints and returns 1; 0 when done.
int run(const Folders& folders, Descriptor supervisor);

}  // namespace inquest::daemon
