// Which fence devices are too slow for their timeout.
#include "heartbeat/config/power_off_time.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace inquest::config::power_off_time_test {

using namespace std::chrono_literals;

TEST_CASE("a power-off is four queries and the agent's pauses") {
    FenceDevice device{.name = "bmc", .agent = "fence_ipmilan"};
    device.timeout = 40s;
    device.options = {{"lanplus", "1"}};
    CHECK_FALSE(slow_power_off(device, "n3", 7s).has_value());
    CHECK(slow_power_off(device, "n3", 7001ms).value().remedy.starts_with("run `inquest setup`"));
    device.options = {{"cipher", "3"}, {"delay", "10"}, {"lanplus", "1"}, {"power_wait", "0"}};
    CHECK_FALSE(slow_power_off(device, "n3", 5s).has_value());
    CHECK(slow_power_off(device, "n3", 5001ms).value().remedy.starts_with("raise"));
    CHECK_FALSE(slow_power_off(device, "n3", 7500ms).value().exceeds_timeout);
    CHECK(slow_power_off(device, "n3", 7501ms).value().exceeds_timeout);
    device.agent = "fence_scsi";
    CHECK_FALSE(slow_power_off(device, "n3", 19s).has_value());
}

}  // namespace inquest::config::power_off_time_test
