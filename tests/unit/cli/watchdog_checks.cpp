// How `doctor` judges systemd's watchdog settings and the record of `inquest watchdog test`.
#include "heartbeat/cli/commands/watchdog_checks.hpp"

#include "heartbeat/watchdog/measurement.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::watchdog_checks_test {
namespace {

using namespace std::chrono_literals;

watchdog::Measurement reset_after(Duration took) {
    return {.boot_id = "earlier",
            .settings = "same",
            .identity = "i6300ESB timer",
            .timeout = 4s,
            .promised = 9s,
            .took = took};
}

std::string judged(const watchdog::Measurement& test) {
    CHECK(watchdog::parse_measurement(to_text(test)) == test);
    return std::string(word(measurement_check(to_text(test), "same", "now").state));
}

TEST_CASE("doctor: systemd must leave the watchdog alone") {
    const std::pair<std::string, std::string> rows[] = {
        {"RuntimeWatchdogUSec=0\nRebootWatchdogUSec=0\nKExecWatchdogUSec=0\n", "ok"},
        {"RuntimeWatchdogUSec=30s\nRebootWatchdogUSec=10min\n", "failed"},
        {"RebootWatchdogUSec=infinity\n", "failed"},
        {"RebootWatchdogUSec=0\nKExecWatchdogUSec=1min\n", "failed"},
        {"RuntimeWatchdogUSec=30s\nRebootWatchdogUSec=0\n", "warning"},
        {"", "warning"},
    };
    for (const auto& row : rows) {
        CAPTURE(row.first);
        CHECK(std::string(word(systemd_watchdog_check(row.first).state)) == row.second);
    }
}

TEST_CASE("doctor: the measured reset must fit into the promise twice") {
    CHECK(judged(reset_after(4500ms)) == "ok");
    CHECK(judged(reset_after(4501ms)) == "failed");
    CHECK(
        measurement_check(to_text(reset_after(8s)), "same", "now").remedy.starts_with("add 7s to"));
    auto dead = reset_after(18s);
    dead.survived = true;
    dead.boot_id = "now";
    CHECK(judged(dead) == "failed");
}

TEST_CASE("doctor: an unfinished, outdated or damaged watchdog test does not pass") {
    CHECK(judged(reset_after(1s)) == "warning");
    const std::string record = to_text(reset_after(4s));
    CHECK(std::string(word(measurement_check(record, "same", "earlier").state)) == "warning");
    CHECK(std::string(word(measurement_check(record, "other", "now").state)) == "warning");
    for (std::size_t length = 0; length + 1 < record.size(); ++length)
        CHECK(std::string(word(measurement_check(record.substr(0, length), "same", "now").state)) ==
              "warning");
}

TEST_CASE("doctor: a test of release 0.4 is judged by the present promise") {
    auto test = reset_after(7200ms);
    CHECK(judged(with_present_promise(test, {.reset_time = 1s}, "")) == "failed");
    test.identity = "wdat_wdt";
    CHECK(judged(with_present_promise(test, {.reset_time = 1s}, "")) == "ok");
}

}  // namespace
}  // namespace inquest::cli::watchdog_checks_test
