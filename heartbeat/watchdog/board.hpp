// The watchdogs that watchdog-mux leaves free. Proxmox VE blacklists their drivers, so most are
// found by their hardware. Looking loads and starts nothing.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::watchdog {

struct BoardWatchdog {
    std::string identity;  ///< as the kernel lists it once the driver is loaded
    std::string module;    ///< empty: an unknown driver, which something else has loaded

    friend bool operator==(const BoardWatchdog&, const BoardWatchdog&) = default;
};

/// Loaded ones come first. Never softdog, nor the device that the mux holds. Tests put `root` in
/// front of /sys.
std::vector<BoardWatchdog> free_beside_mux(const std::filesystem::path& root = "/");

/// The identity of the device that watchdog-mux feeds; empty: it cannot be read.
std::string driver_of_mux(const std::filesystem::path& root = "/");

}  // namespace inquest::watchdog
