// When ha-manager has stopped acting on a resource.
#include "heartbeat/cli/import/plan/ha_release.hpp"

#include "tests/unit/cli/import/cluster.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::importing::ha_release_test {
namespace {

ReleaseSample at(std::int64_t timestamp, const char* mode = "active") {
    return {.lrm = LrmStatus{timestamp, mode}};
}

ReleaseSample working(std::int64_t timestamp, std::set<std::string> workers) {
    return {.lrm = at(timestamp).lrm, .workers = std::move(workers)};
}

/// What is awaited after the same sample has been seen several times.
std::string awaited(ReleaseWatch& watch, const ReleaseSample& sample) {
    for (int i = 0; i < 4; ++i) watch.blocker(sample);
    return watch.blocker(sample).value_or("");
}

TEST_CASE("first the CRM, then a round of the LRM, then its workers") {
    ReleaseWatch watch(1);
    for (const std::int64_t timestamp : {10, 20})
        CHECK(awaited(watch, {{"vm:101"}, at(timestamp).lrm}) == "pve-ha-crm to release vm:101");
    CHECK(awaited(watch, at(30)) == "pve-ha-lrm to end its round");
    const ReleaseSample busy = working(40, {"7"});
    CHECK(awaited(watch, busy) == "the tasks of pve-ha-lrm to end");
    for (int i = 0; i < 5; ++i) {
        CHECK(watch.blocker(at(40)));
        CHECK(watch.blocker(busy));
    }
    CHECK(awaited(watch, at(40)) == "");
}

TEST_CASE("a busy LRM must fork a worker for each resource, in at least two further rounds") {
    const auto rounds_for = [](std::size_t resources) {
        ReleaseWatch watch(resources);
        int round = 0;
        while (round < 99 && awaited(watch, working(round, {std::to_string(round)})) != "") ++round;
        return round;
    };
    CHECK(rounds_for(1) == 4);
    CHECK(rounds_for(10) == 12);
}

TEST_CASE("a long task is waited for, and named") {
    ReleaseWatch watch(1);
    for (int round = 0; round < 9; ++round)
        CHECK(awaited(watch, working(round, {"long", std::to_string(round)})) != "");
    CHECK(mentions(awaited(watch, working(9, {"long"})), "a long task"));
    CHECK(awaited(watch, {.lrm = at(9).lrm, .workers = std::nullopt}) != "");
    CHECK(awaited(watch, working(9, {"9"})) == "");
}

TEST_CASE("an unreadable status and a shutdown are no end of a round") {
    ReleaseWatch watch(1);
    CHECK(awaited(watch, at(10)) != "");
    CHECK(awaited(watch, {}) != "");
    CHECK(awaited(watch, at(11, "shutdown")) != "");
    CHECK(awaited(watch, at(12, "restart")) != "");
}

TEST_CASE("a stopped LRM is not waited for, but the CRM is") {
    ReleaseWatch watch(1);
    CHECK(awaited(watch, {.listed = {"vm:101"}, .lrm_runs = false}) != "");
    CHECK(awaited(watch, {.lrm_runs = false}) == "");
}

}  // namespace
}  // namespace inquest::cli::importing::ha_release_test
