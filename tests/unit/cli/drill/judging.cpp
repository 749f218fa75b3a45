// What the drill concludes from the faults that it sees.
#include "heartbeat/cli/drill/judging.hpp"

#include "tests/unit/cli/drill/recorded.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

namespace inquest::cli::drill::judging_test {
namespace {

using namespace std::chrono_literals;

PlannedFault pulling(const char* port) { return plan_cable(recorded_sample("healthy"), port); }
PlannedFault cutting(const char* fate) { return plan_switch(recorded_sample("healthy"), fate); }

/// The cluster has been like this for five seconds.
OutageLog lasting(const Sample& sample) {
    OutageLog log(recorded_sample("healthy"));
    log.add(sample, at(100s));
    log.add(sample, at(105s));
    return log;
}
OutageLog lasting(const char* name) { return lasting(recorded_sample(name)); }

TEST_CASE("only the planned fault proves a cable or a switch") {
    CHECK(assess_fault(pulling("eth0"), lasting("n1-eth0-out")).grade == Grade::proven);
    CHECK(assess_fault(cutting("sw-a"), lasting("sw-a-off")).grade == Grade::proven);
    CHECK(assess_fault(pulling("eth0"), lasting("healthy")).grade == Grade::failed);
    CHECK(assess_fault(pulling("eth1"), lasting("n1-eth0-out")).detail ==
          "on n1 it carries eth0 (leg-a) instead of eth1 (leg-b)");
    CHECK(assess_fault(cutting("sw-a"), lasting("n1-eth0-out")).detail ==
          "leg-a between n2 and n3 did not fail");
}

TEST_CASE("a bond that does not fail over fails the test") {
    Sample sample = recorded_sample("n1-eth0-out");
    sample.flows.at({"lan", "n2", "n1"}) = FlowState::silent;
    CHECK(assess_fault(pulling("eth0"), lasting(sample)).detail ==
          "lan between n1 and n2 failed, and should not depend on it");
}

TEST_CASE("an opaque path may fail only with the switch of its fate") {
    for (const bool shares_fate : {true, false}) {
        const Flow flow{"ovs", "n1", "n2"};
        Sample before = recorded_sample("healthy");
        before.paths.push_back({.name = "ovs",
                                .kind = PathKind::udp,
                                .fate = shares_fate ? "sw-a" : "sw-c",
                                .is_opaque = true});
        before.flows[flow] = FlowState::up;
        Sample after = recorded_sample("sw-a-off");
        after.flows[flow] = FlowState::silent;
        OutageLog log(before);
        log.add(after, at(100s));
        const Grade expected = shares_fate ? Grade::proven : Grade::failed;
        CHECK(assess_fault(plan_switch(before, "sw-a"), log).grade == expected);
    }
}

TEST_CASE("a lost link is an outage at once, and a silence only if it lasts") {
    Sample sample = recorded_sample("healthy");
    sample.flows.at({"lan", "n2", "n1"}) = FlowState::silent;
    CHECK(lasting(sample).has_outage(5s));
    CHECK_FALSE(lasting(sample).has_outage(6s));
    sample.flows.at({"lan", "n2", "n1"}) = FlowState::no_link;
    CHECK(lasting(sample).has_outage(6s));
}

TEST_CASE("the conclusion says how to get failover back") {
    CHECK(conclusion_text({.is_disarmed = true}).find("`inquest arm`") != std::string::npos);
    CHECK(conclusion_text({.node = "n1", .is_in_maintenance = true}).find("`inquest maintenance") !=
          std::string::npos);
}

TEST_CASE("a node that keeps its carrier may be at another switch") {
    Sample sample = recorded_sample("sw-a-off");
    for (const char* from : {"n1", "n2"})
        sample.flows.at({"leg-a", "n3", from}) = FlowState::silent;
    CHECK(assess_fault(cutting("sw-a"), lasting(sample)).grade == Grade::partial);
}

TEST_CASE("a swap is named once both halves were seen") {
    DrillReport report;
    report.tests.push_back({"", "", assess_fault(cutting("sw-a"), lasting("sw-a-off-n2-swapped"))});
    CHECK(report.tests[0].assessment.detail == "on n2 it carries leg-b instead of leg-a");
    CHECK(swapped_cables(report).empty());
    report.tests.push_back({"", "", assess_fault(cutting("sw-b"), lasting("sw-b-off-n2-swapped"))});
    CHECK(conclusion_text(report) ==
          "0 proven, 0 partial, 2 failed, 0 untested.\n"
          "The cables of leg-a and leg-b are swapped on n2.\n");
}

TEST_CASE("a lasting fault elsewhere stops the drill, and wrong cabling does not") {
    CHECK(unasked_damage(pulling("eth0"), lasting("n2-eth1-out"), 5s).description() ==
          "heartbeats are missing on leg-b at n2");
    CHECK(unasked_damage(pulling("eth0"), lasting("n2-eth1-out"), 6s).empty());
    CHECK_FALSE(unasked_damage(cutting("sw-a"), lasting("n2-eth1-out"), 5s).empty());
    CHECK_FALSE(unasked_damage(pulling("eth0"), lasting("sw-a-off"), 5s).empty());
    CHECK_FALSE(unasked_damage(cutting("sw-a"), lasting("n3-off"), 5s).empty());
    CHECK(unasked_damage(pulling("eth1"), lasting("n1-eth0-out"), 5s).empty());
    CHECK(unasked_damage(cutting("sw-a"), lasting("sw-a-off-n2-swapped"), 5s).empty());
}

TEST_CASE("detection lasts from the last heartbeat to the last node's report") {
    const Flow in{"lan", "n1", "n2"};
    const Flow out{"lan", "n2", "n1"};
    OutageLog log;
    log.add({.flows = {{in, FlowState::no_link}}, .beat_ages = {{in, 80ms}}}, at(1s));
    CHECK_FALSE(log.detection_time({in, out}).has_value());
    log.add({.flows = {{in, FlowState::unsure}, {out, FlowState::silent}}}, at(1400ms));
    CHECK(log.detection_time({in, out}).value() / 1ms == 480);
    log.add({.flows = {{in, FlowState::up}, {out, FlowState::up}}}, at(2s));
    CHECK(log.damage().empty());
    CHECK(name_list(log.interrupted()) == "lan");
}

TEST_CASE("a power-off is proven by the silence of that node alone") {
    CHECK(assess_power_off("n3", "bmc", recorded_sample("n3-off")).grade == Grade::proven);
    CHECK(assess_power_off("n3", "bmc", recorded_sample("healthy")).grade == Grade::failed);
    CHECK(assess_power_off("n3", "bmc", Sample{}).grade == Grade::failed);
    CHECK(assess_power_off("n2", "bmc", recorded_sample("n3-off")).detail ==
          "bmc reported n2 off, but n2 still sends heartbeats and n3 fell silent; check the "
          "address and the plug");
}

TEST_CASE("only a drill that has proven everything exits with 0") {
    const TestRecord proven{"", "", {Grade::proven}};
    CHECK(drill_exit({.tests = {proven}}) == wire::Exit::healthy);
    CHECK(drill_exit({}) == wire::Exit::degraded);
    CHECK(drill_exit({.tests = {proven, {"", "", {Grade::partial}}}}) == wire::Exit::degraded);
    CHECK(drill_exit({.tests = {proven, {"", "", {Grade::failed}}}}) == wire::Exit::failed);
    CHECK(drill_exit({.tests = {proven}, .stopped = "you ended it"}) == wire::Exit::failed);
}

}  // namespace
}  // namespace inquest::cli::drill::judging_test
