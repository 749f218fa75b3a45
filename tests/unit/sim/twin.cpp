// The twin objects to a restart that only the remedies have caused, and tells it from bad luck.
#include "tests/sim/judges/twin.hpp"

#include "tests/unit/sim/timelines.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::sim::twin_test {

using namespace std::chrono_literals;

constexpr Moment run_ends = dawn + 200s;

/// The guest migrates from n1 to n2 at 60 s, and is restarted at 100 s. Its twin serves on n1.
Twins restarted_after_a_move() {
    return {.with_remedies = {.hosts = {{dawn, {0}}, {dawn + 60s, {0, 1}}, {dawn + 62s, {1}}},
                              .first_served = dawn + 5s,
                              .served_until = dawn + 100s,
                              .lived_until = dawn + 100s,
                              .has_rebooted = true},
            .without = {.hosts = {{dawn, {0}}},
                        .first_served = dawn + 5s,
                        .served_until = run_ends,
                        .lived_until = run_ends}};
}

TwinVerdict after(Duration when, Verb verb, std::size_t host) {
    return judge_twins(restarted_after_a_move(), {{.when = when, .verb = verb, .nodes = {host}}},
                       run_ends);
}

Outcome play(const std::string& events) {
    const auto scenario = read("topology 3 lan-a:udp:sw-a\nvms 1\nfence bmc\n" + events);
    REQUIRE(scenario);
    return run_with_twin(*scenario, Authentication::sampled);
}

TEST_CASE("twin: only a later fault of the guest's new host is bad luck") {
    CHECK(after(100s, Verb::power_off, 1) == TwinVerdict::unlucky);
    CHECK(after(55s, Verb::storage_stall, 1) == TwinVerdict::unlucky);
    CHECK(after(30s, Verb::storage_stall, 1) == TwinVerdict::harmed);
    CHECK(after(120s, Verb::power_off, 1) == TwinVerdict::harmed);
    CHECK(after(61s, Verb::libvirt_hang, 0) == TwinVerdict::harmed);
    CHECK(after(90s, Verb::power_off, 2) == TwinVerdict::harmed);
    CHECK(after(90s, Verb::plug, 1) == TwinVerdict::harmed);
}

TEST_CASE("twin: a fault that has long been over is no bad luck") {
    Twins twins = restarted_after_a_move();
    twins.with_remedies.lived_until = dawn + 180s;
    Events events{{.when = 70s, .verb = Verb::unplug, .nodes = {1}}};
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::unlucky);
    events.push_back({.when = 80s, .verb = Verb::plug, .nodes = {1}});
    events.push_back({.when = 80s, .verb = Verb::storage_stall, .nodes = {1}, .length = 5s});
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::harmed);
    events.back().length = 60s;
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::unlucky);
}

TEST_CASE("twin: its own outage excuses a restart only if it comes at about that time, or before") {
    Twins twins = restarted_after_a_move();
    twins.without.served_until = dawn + 110s;
    CHECK(judge_twins(twins, {}, run_ends) == TwinVerdict::no_worse);
    twins.without.served_until = dawn + 150s;
    CHECK(judge_twins(twins, {}, run_ends) == TwinVerdict::harmed);
}

TEST_CASE("twin: a second fault after another host's storage fault is no bad luck") {
    const Events events{{.when = 40s, .verb = Verb::storage_stall, .nodes = {2}},
                        {.when = 80s, .verb = Verb::shutdown, .nodes = {0}}};
    CHECK(judge_twins(restarted_after_a_move(), events, run_ends) == TwinVerdict::harmed);
}

TEST_CASE("twin: a guest that never comes back is harmed too") {
    Twins twins = restarted_after_a_move();
    twins.with_remedies.has_rebooted = false;
    CHECK(judge_twins(twins, {}, run_ends) == TwinVerdict::harmed);
}

TEST_CASE("twin: minutes of further downtime need a fault after the first remedy") {
    Twins twins = restarted_after_a_move();
    twins.without.served_until = dawn + 50s;
    twins.first_remedy = dawn + 60s;
    Events events{{.when = 30s, .verb = Verb::storage_stall, .nodes = {0}}};
    twins.with_remedies.loss.downtime = 100s;
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::no_worse);
    twins.with_remedies.loss.downtime = 130s;
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::delayed);
    events.push_back({.when = 70s, .verb = Verb::power_off, .nodes = {1}});
    CHECK(judge_twins(twins, events, run_ends) == TwinVerdict::no_worse);
}

TEST_CASE("twin: a stall within the timeout is a hiccup, and a longer one is a break") {
    const auto scenario = read(
        "topology 3 lan-a:udp:sw-a\nvms 1\n10s storage-stall n1 15s\n"
        "40s storage-stall n1 25s\n70s end\n");
    REQUIRE(scenario);
    ServiceRecord record(20s);
    run(*scenario, Authentication::sampled, {&record});
    CHECK(record.vms().at(1).served_until > dawn + 39s);
    CHECK(record.vms().at(1).served_until < dawn + 41s);
}

TEST_CASE("twin: a health check trades a hung guest's downtime for a reboot") {
    const Outcome outcome = play(
        "3s vm-guard vm1 --health agent --health-timeout 10s\n"
        "30s guest-hang vm1\n"
        "120s end\n");
    CHECK(outcome.violations.empty());
    CHECK(outcome.twin.with_remedies.reboots == 1);
    CHECK(outcome.twin.without.reboots == 0);
    CHECK(outcome.twin.without.downtime >= 90s);
    CHECK(outcome.twin.better == 1);
    const RemedyRow& row = outcome.twin.by_remedy.at(Remedy::health_check);
    CHECK((row.vms == 1 && row.more_reboots == 1 && row.cured == 1 && row.gain > 10s));
}

TEST_CASE("twin: a world without remedies has none") {
    CHECK(play("3s vm-guard vm1 --priority 5\n10s end\n").twin.worlds == 0);
}

}  // namespace inquest::sim::twin_test
