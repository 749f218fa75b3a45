// The cost of incidents, and the availability of VMs.
#include "heartbeat/incidents/incident.hpp"
#include "heartbeat/incidents/old_sentences.hpp"
#include "heartbeat/incidents/vm_availability.hpp"
#include "tests/unit/incidents/own_incidents.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <chrono>
#include <vector>

namespace inquest::incidents::downtime_test {
namespace {

using namespace std::chrono_literals;

constexpr Wall zero{1000h};

Event downtime(Duration at, const char* to, const char* cause, int ms, const char* vm = "web") {
    return {.time = zero + at,
            .peer = "n3",
            .kind = "downtime",
            .to = to,
            .facts = fmt::format("cause={} down_ms={} exact=yes on=n1 vm={}", cause, ms, vm)};
}

Event agreed(Duration at, const char* sentence) {
    return with_old_facts(
        {.time = zero + at, .kind = "agreed", .to = "accepted", .reason = sentence});
}

}  // namespace

TEST_CASE("incident: it leads with its cost; a crash is an incident, and a move is none") {
    const std::vector<Incident> all =
        own_incidents({downtime(0s, "running", "crash", 800, R"("Windows \"10\"")"),
                       downtime(5min, "running", "move", 9000),
                       {.time = zero + 601s, .peer = "n3", .kind = "verdict", .to = "lost"},
                       downtime(602s, "down", "node", 2000),
                       downtime(602s, "down", "node", 2000, "db"),
                       downtime(602400ms, "running", "node", 2400)});
    REQUIRE(all.size() == 2);
    CHECK(headline(all[0]) == R"(Windows "10" was down for 800ms; it crashed (n3))");
    CHECK(headline(all[1]) == "db is down; web was down for 2.4s; n3 is lost");
}

TEST_CASE("incident: no downtime stays open across a restart of inquestd, or after a false alarm") {
    const Event begin = downtime(60s, "down", "unknown", 60000);
    CHECK(cost_text(downtimes_of(std::vector{begin})) == "web is not known to run");
    CHECK(own_incidents({begin, downtime(70s, "running", "unknown", 0)}).empty());
    const Event start{.time = zero + 90s, .kind = "lease", .from = "none", .to = "granted"};
    CHECK(cost_text(downtimes_of(std::vector{begin, start})) == "web was down for up to 1m30s");
}

TEST_CASE("incident: a node that was fenced lists that; an orderly start is none") {
    Event back =
        agreed(0s, "n1 began incarnation 2, which proves that the condemned one has ended");
    back.observer = "n1";
    CHECK(headline(own_incidents({back}).at(0)).starts_with("n1 had failed, and has rejoined"));
    const Event start{
        .time = zero, .peer = "n3", .kind = "verdict", .from = "left", .to = "degraded"};
    Event well{.time = zero + 6s, .peer = "n3", .kind = "verdict", .to = "alive"};
    CHECK(own_incidents({start, well}).empty());
    well.time += 1min;
    CHECK(own_incidents({start, well}).size() == 1);
}

TEST_CASE("availability: only the time in the period in which the VM was to run counts") {
    const auto all = vm_availability(
        {agreed(0s, "web is now guarded, running on n3"), downtime(110s, "running", "node", 30000),
         agreed(150s, "web is requested to stop"), agreed(950s, "web is requested to run")},
        {{"db", true}, {"old", false}, {"web", true}}, zero + 100s, zero + 1000s);
    REQUIRE(all.size() == 3);
    CHECK(all[0].wanted / 1s == 900);
    CHECK(all[1].wanted / 1s == 0);
    CHECK(all[2].share == doctest::Approx(0.9));
    CHECK(all[2].causes.at("node").length / 1s == 10);
}

TEST_CASE("availability: the cluster's start counts for the VMs that stopped with it") {
    const auto entry = [](Duration at, const char* facts) {
        return Event{.time = zero + at, .kind = "agreed", .to = "accepted", .facts = facts};
    };
    const auto all = vm_availability(
        {entry(10s, "entry=vm-target-set wanted=stopped was=running vm=db"),
         entry(10s, "entry=vm-target-set wanted=stopped was=running with=cluster vm=web"),
         entry(80s, "entry=cluster-started")},
        {{"db", false}, {"web", true}}, zero, zero + 100s);
    REQUIRE(all.size() == 2);
    CHECK(all[0].wanted / 1s == 10);
    CHECK(all[1].wanted / 1s == 30);
}

TEST_CASE("availability: the sentences of 0.3 count, and a renamed VM keeps its past") {
    const auto all = vm_availability(
        {agreed(0s, "guards web, which runs on n3"), downtime(20s, "running", "node", 10000),
         agreed(50s, "web shall be stopped"), agreed(60s, "web is renamed to shop wanted=running"),
         agreed(950s, "shop wanted=running shall run")},
        {{"shop wanted=running", true}}, zero, zero + 1000s);
    REQUIRE(all.size() == 1);
    CHECK(all[0].wanted / 1s == 100);
    CHECK(all[0].down / 1s == 10);
}

}  // namespace inquest::incidents::downtime_test
