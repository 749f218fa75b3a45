// Which drivers are fit, and how long other nodes wait for each.
#include "heartbeat/watchdog/drivers.hpp"

#include <doctest/doctest.h>

#include <linux/watchdog.h>

namespace inquest::watchdog::drivers_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("watchdog drivers: the timeout of iTCO_wdt counts twice") {
    CHECK(promised_reset({.timeout = 4s, .identity = "i6300ESB timer", .reset_time = 1s}) == 9s);
    CHECK(promised_reset({.timeout = 4s, .identity = "iTCO_wdt", .reset_time = 1s}) == 17s);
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
