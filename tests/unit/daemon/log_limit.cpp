// A library that logs for each packet does not fill the journal.
#include "heartbeat/daemon/host/log_limit.hpp"

#include <doctest/doctest.h>

namespace inquest::daemon::log_limit_test {
namespace {

const Instant start = at(std::chrono::seconds(1));

TEST_CASE("log limit: a repeated line is suppressed and hides no other line") {
    LogLimit limit;
    std::size_t passed = 0;
    for (int i = 0; i < 1005; ++i) passed += limit.pass("wrong interface", start).has_value();
    CHECK(passed == LogLimit::repeats_max);
    CHECK(limit.pass("link down", start) == "link down (earlier lines suppressed: 1000)");
    CHECK(limit.pass("wrong interface", start + LogLimit::window) == "wrong interface");
}

TEST_CASE("log limit: lines that all differ are limited too") {
    LogLimit limit;
    std::size_t passed = 0;
    for (int i = 0; i < 2000; ++i) passed += limit.pass(std::to_string(i), start).has_value();
    CHECK(passed == LogLimit::lines_max);
    CHECK(limit.pass("later", start + LogLimit::window).has_value());
}

}  // namespace
}  // namespace inquest::daemon::log_limit_test
