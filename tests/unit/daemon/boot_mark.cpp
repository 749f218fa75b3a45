#include "heartbeat/daemon/host/boot_mark.hpp"

#include "heartbeat/daemon/supervisor/holder.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace inquest::daemon::boot_mark_test {

TEST_SUITE("boot mark") {
    TEST_CASE("an idle host stays idle while the guard's mark cannot be written") {
        const reboot_reason::Folder folder;
        SupervisorLine supervisor{Descriptor()};
        Journal journal;
        WatchdogControl watchdog({supervisor, journal, folder.path(), "boot-1", folder.path(), {}});
        watchdog.set_disk_hangs(true);
        for (const RunningVms reported : {RunningVms::unknown, RunningVms::none}) {
            CHECK_FALSE(watchdog.take_guard_report(reported).has_value());
            CHECK((watchdog.guests() == RunningVms::none));
            CHECK(is_marked_idle(folder.path()));
        }
        SUBCASE("until the guard reports a VM") {
            for (const RunningVms reported : {RunningVms::some, RunningVms::unknown}) {
                CHECK_FALSE(watchdog.take_guard_report(reported).has_value());
                CHECK((watchdog.guests() == RunningVms::unknown));
            }
        }
        SUBCASE("or may be given one") {
            watchdog.set_disk_hangs(false);
            CHECK(watchdog.take_guard_report(RunningVms::none).has_value());
        }
        CHECK(!is_marked_idle(folder.path()));
    }

    TEST_CASE("a mark is set for one boot, also in the format of 0.3") {
        const reboot_reason::Folder folder;
        const BootMark mark(folder.path() / "guard.boot", "boot-1");
        const BootMark next_boot(mark.file(), "boot-2");
        CHECK(!mark.is_set());
        REQUIRE(!mark.set());
        CHECK(mark.is_set());
        CHECK(!next_boot.is_set());
        std::ofstream(mark.file()) << "boot-1\n";
        CHECK(mark.is_set());
        CHECK(!next_boot.repair());
        CHECK(!next_boot.is_set());
        mark.clear();
        CHECK(!mark.repair());
        CHECK(!mark.is_set());
    }

    TEST_CASE("a damaged mark counts as set, until the next boot") {
        const reboot_reason::Folder folder;
        const BootMark mark(folder.path() / "guard.boot", "boot-1");
        const BootMark next_boot(mark.file(), "boot-2");
        const std::string damaged[] = {
            "", "boo", "\n", std::string(14, '\0'), "boot-3\nboot-1\n", std::string(300, 'x')};
        for (const std::string& text : damaged) {
            CAPTURE(text);
            std::ofstream(mark.file()) << text;
            CHECK(mark.is_set());
            CHECK(mark.repair());
            CHECK(mark.is_set());
            CHECK(!next_boot.is_set());
        }
    }
}

}  // namespace inquest::daemon::boot_mark_test
