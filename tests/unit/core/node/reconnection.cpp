// The wait for storage clients follows the outage, and has an end.
#include "heartbeat/core/node/reconnection.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <initializer_list>
#include <utility>

namespace inquest::reconnection_test {

using namespace std::chrono_literals;

TEST_CASE("reconnection: the wait is as long as the outage, up to TCP's longest pause") {
    const Instant now = Instant{} + 1h;
    for (const auto& [gap, wait] : {std::pair(5s, 35s), std::pair(600s, 150s)}) {
        Reconnection reconnection;
        reconnection.heard(4s, 30s, now);
        CHECK_FALSE(reconnection.is_awaited(now));
        reconnection.heard(gap, 30s, now);
        const Instant end = now + wait;
        CHECK(reconnection.is_awaited(end - 1ms));
        CHECK_FALSE(reconnection.is_awaited(end));
    }
}

TEST_CASE("reconnection: a path that comes and goes leaves time for a recovery") {
    const Instant first = Instant{} + 1h;
    Reconnection reconnection;
    for (Duration passed{}; passed < 6min; passed += 6s) {
        reconnection.heard(5s, 30s, first + passed);
        CHECK(reconnection.is_awaited(first + passed) == (passed < 300s || passed >= 310s));
    }
}

}  // namespace inquest::reconnection_test
