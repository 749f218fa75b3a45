// The watchdogs that the kernel lists. Looking at them starts none.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::watchdog {

struct Listed {
    std::string identity;  ///< "iTCO_wdt"
    std::string device;    ///< "/dev/watchdog1", in this boot
};

/// In the order of their numbers. ipmi_watchdog is never among them.
std::vector<Listed> listed(const std::filesystem::path& folder = "/sys/class/watchdog");

}  // namespace inquest::watchdog
