// Which drivers are fit, and how long other nodes wait for each.
#include "heartbeat/watchdog/drivers.hpp"

#include <doctest/doctest.h>

#include <linux/watchdog.h>

namespace inquest::watchdog::drivers_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("watchdog drivers: a timeout counts twice unless the driver is known to fire at it") {
    const auto check = [](const std::string& driver, Duration alone, Duration behind_mux) {
        CAPTURE(driver);
        wire::WatchdogIsOpen open{.timeout = 4s, .identity = driver, .reset_time = 1s};
        CHECK(promised_reset(open, "") == alone);
        CHECK(promised_reset({WatchdogKind::shared, 10s, "watchdog-mux", 1s, 60s, ""}, driver) ==
              behind_mux);
        open.timeout = timeout_max(driver, 1s);
        CHECK(promised_reset(open, "") == reset_within_max - 1s);
    };
    for (const char* driver : {"i6300ESB timer", "SP5100 TCO timer", "IPMI", "Software Watchdog"})
        check(driver, 9s, 141s);
    for (const char* driver : {"iTCO_wdt", "wdat_wdt", "SBSA Generic Watchdog", "new", ""})
        check(driver, 17s, 161s);
}

TEST_CASE("watchdog drivers: a device is fed every second, and watchdog-mux less often") {
    CHECK(feed_interval_of({.timeout = 11s}) == 1s);
    CHECK(feed_interval_of({.timeout = 3s}) == 750ms);
    CHECK(feed_interval_of({.kind = WatchdogKind::shared, .timeout = 10s}) == 2500ms);
}

TEST_CASE("watchdog drivers: IPMI is fit where its action stops the machine") {
    for (const char* action : {"reset", "power_cycle", "power_off"})
        CHECK(why_unfit("IPMI", 0, action).empty());
    for (const char* action : {"none", ""})
        CHECK(why_unfit("IPMI", 0, action).ends_with("action=reset"));
}

TEST_CASE("watchdog drivers: other drivers need magic close and a reset") {
    CHECK(why_unfit("other", WDIOF_MAGICCLOSE, "none").empty());
    CHECK_FALSE(why_unfit("other", 0, "reset").empty());
    CHECK_FALSE(why_unfit("other", WDIOF_MAGICCLOSE | WDIOF_ALARMONLY, "").empty());
}

}  // namespace
}  // namespace inquest::watchdog::drivers_test
