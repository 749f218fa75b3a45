// Which watchdogs the wizard may offer beside watchdog-mux.
#include "heartbeat/watchdog/board.hpp"

#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <fstream>

namespace inquest::watchdog::board_test {

TEST_CASE("beside watchdog-mux the board's watchdog is free, unless the mux holds it") {
    using File = std::pair<std::string, std::string>;
    const auto loaded = [](const std::string& number, const std::string& identity) {
        return File{"class/watchdog/watchdog" + number + "/identity", identity};
    };
    const File softdog = loaded("0", "Software Watchdog");
    const File intel{"bus/platform/devices/iTCO_wdt.1.auto/modalias", "platform:iTCO_wdt"};
    const File amd{"bus/pci/devices/0000:00:14.0/modalias",
                   "pci:v00001022d0000790Bsv000015D9sd0000790Bbc0Csc05i00"};
    const File speaker{"bus/platform/devices/pcspkr/modalias", "platform:pcspkr"};
    const BoardWatchdog itco{"iTCO_wdt", "iTCO_wdt"};
    const struct {
        std::string why;
        std::vector<File> files;
        std::vector<BoardWatchdog> expect;
    } rows[] = {
        {"no sysfs", {}, {}},
        {"the board has none", {softdog, speaker}, {}},
        {"Intel's driver is blacklisted", {softdog, speaker, intel}, {itco}},
        {"AMD's too", {softdog, amd}, {{"SP5100 TCO timer", "sp5100_tco"}}},
        {"loaded after the mux", {softdog, intel, loaded("1", "iTCO_wdt")}, {itco}},
        {"WATCHDOG_MODULE gave it to the mux", {intel, loaded("0", "iTCO_wdt")}, {}},
        {"the mux has the BMC's, which is not listed", {intel}, {itco}},
        {"a free softdog is no better", {loaded("1", "Software Watchdog")}, {}},
        {"an unknown driver", {softdog, intel, loaded("1", "W83627HF")}, {{"W83627HF", ""}, itco}},
    };
    for (const auto& row : rows) {
        CAPTURE(row.why);
        const reboot_reason::Folder root;
        for (const auto& [name, text] : row.files) {
            const std::filesystem::path file = root.path() / "sys" / name;
            std::filesystem::create_directories(file.parent_path());
            std::ofstream(file) << text << "\n";
        }
        CHECK(free_beside_mux(root.path()) == row.expect);
    }
}

TEST_CASE("watchdog-mux has the first watchdog, or else the BMC's") {
    const reboot_reason::Folder root;
    CHECK(driver_of_mux(root.path()) == "IPMI");
    const std::filesystem::path first = root.path() / "sys/class/watchdog/watchdog0";
    std::filesystem::create_directories(first);
    CHECK(driver_of_mux(root.path()).empty());
    std::ofstream(first / "identity") << "iTCO_wdt\n";
    CHECK(driver_of_mux(root.path()) == "iTCO_wdt");
}

}  // namespace inquest::watchdog::board_test
