#include "heartbeat/watchdog/board.hpp"

#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/watchdog/listing.hpp"

#include <algorithm>
#include <fstream>
#include <string_view>

namespace inquest::watchdog {
namespace {

struct BoardDriver {
    std::string_view alias;  ///< the start of its hardware's modalias
    const char* identity;
    const char* module;
};

/// The firmware's own table comes first. AMD's timer is part of the SMBus controller.
constexpr BoardDriver board_drivers[] = {
    {"platform:wdat_wdt", "wdat_wdt", "wdat_wdt"},
    {"platform:iTCO_wdt", "iTCO_wdt", "iTCO_wdt"},
    {"pci:v00001022d0000790B", "SP5100 TCO timer", "sp5100_tco"},
};

/// watchdog-mux opens /dev/watchdog, which is another name for this one.
constexpr std::string_view device_of_mux = "/dev/watchdog0";

bool has_hardware(const std::filesystem::path& root, std::string_view alias) {
    const std::filesystem::path bus = root / "sys/bus" / alias.substr(0, alias.find(':'));
    std::error_code ignored;
    for (const auto& device : std::filesystem::directory_iterator(bus / "devices", ignored)) {
        std::string found;
        std::ifstream(device.path() / "modalias") >> found;
        if (found.starts_with(alias)) return true;
    }
    return false;
}

std::string module_of(const std::string& identity) {
    for (const BoardDriver& driver : board_drivers) {
        if (driver.identity == identity) return driver.module;
    }
    return "";
}

}  // namespace

std::vector<BoardWatchdog> free_beside_mux(const std::filesystem::path& root) {
    const std::vector<Listed> loaded = listed(root / "sys/class/watchdog");
    std::vector<BoardWatchdog> found;
    for (const Listed& one : loaded) {
        if (one.device != device_of_mux && one.identity != softdog_identity)
            found.push_back({one.identity, module_of(one.identity)});
    }
    for (const BoardDriver& driver : board_drivers) {
        if (std::ranges::count(loaded, driver.identity, &Listed::identity) == 0 &&
            has_hardware(root, driver.alias))
            found.push_back({driver.identity, driver.module});
    }
    return found;
}

std::string driver_of_mux(const std::filesystem::path& root) {
    const std::filesystem::path folder = root / "sys/class/watchdog/watchdog0";
    // ipmi_watchdog provides /dev/watchdog without an entry here.
    if (std::error_code error; !std::filesystem::exists(folder, error) && !error)
        return std::string(ipmi_identity);
    std::string identity;
    std::getline(std::ifstream(folder / "identity"), identity);
    return identity;
}

}  // namespace inquest::watchdog
