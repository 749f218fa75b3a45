#include "heartbeat/notify/check_schedule.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <vector>

namespace inquest::notify::check_schedule_tests {
namespace {

using Minutes = std::vector<int>;

/// When the checks start, if each finds a fault of that severity. Nothing: they deliver no result.
Minutes starts(std::optional<api::Severity> found, int minutes) {
    CheckSchedule schedule;
    api::Findings known;
    Minutes all;
    for (int minute = 0; minute <= minutes; ++minute) {
        if (found && !all.empty()) {
            known.check_age = std::chrono::minutes(minute - all.back());
            known.checked = {api::Finding{.severity = *found}};
        }
        if (schedule.is_due(known, std::chrono::minutes(minute))) all.push_back(minute);
    }
    return all;
}

TEST_CASE("doctor runs after three minutes, and then hourly") {
    CHECK(starts(api::Severity::advice, 130) == Minutes{3, 63, 123});
}

TEST_CASE("doctor checks a fault each minute at first, and then every ten") {
    CHECK(starts(api::Severity::warning, 60) == Minutes{3, 4, 5, 6, 7, 9, 12, 16, 22, 31, 41, 51});
}

TEST_CASE("a doctor that delivers nothing is not started in a loop") {
    CHECK(starts(std::nullopt, 10) == Minutes{3, 6, 9});
}

}  // namespace
}  // namespace inquest::notify::check_schedule_tests
