// When a fenced host is powered on again, and what the order holds back.
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::power_on_test {
namespace {

using Stage = PowerOn::Stage;

/// n3 has two feeds, and is condemned. Its first feed is off.
VmsTold half_fenced(bool was_found_on = true) {
    VmsTold cluster;
    Told& told = cluster.told;
    told.accept(FencePlanSet{id(3), plan({"pdu-a+pdu-b"})});
    told.accept(RecoveryPolicySet{{.power_on = true}});
    cluster.accept(guarded(1));
    cluster.accept(given(1, 3));
    condemn(told);
    FenceBegun attempt = begin(told, 0, {id(1), id(1)});
    attempt.was_found_on = was_found_on;
    told.accept(attempt);
    told.accept(answer(told, 0, id(1)));
    return cluster;
}

VmsTold fenced(bool was_found_on = true) {
    VmsTold cluster = half_fenced(was_found_on);
    cluster.told.accept(answer(cluster.told, 1, id(1)));
    check_silence(cluster.told);
    return cluster;
}

std::string_view why_off(const VmsTold& cluster, std::int64_t wall_seconds = 2000) {
    return why_stays_off(cluster.told.state, *cluster.told.state.member(id(3)), wall_seconds);
}

}  // namespace

TEST_CASE("power-on: not even by hand while the fencing goes on") {
    CHECK(half_fenced().tell(PowerOnSet{id(3), {.by = id(1), .user = "alice"}}) != "accepted");
    CHECK(fenced().tell(PowerOnSet{id(3), {.by = id(1), .user = "alice"}}) == "accepted");
}

TEST_CASE("power-on: the host gets no VM until the order has succeeded") {
    VmsTold cluster = fenced();
    cluster.accept(PowerOnSet{id(3), {.stage = Stage::ordered, .by = id(1)}, 2000});
    PowerOn result = *cluster.told.state.member(id(3))->power_on;
    cluster.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    cluster.enforce(3, 5);
    CHECK(cluster.tell(given(1, 3, 2, 5)) != "accepted");
    for (const Stage stage : {Stage::failed, Stage::done}) {
        VmsTold later = cluster;
        result.stage = stage;
        later.accept(PowerOnSet{id(3), result, 2001});
        CHECK((later.tell(given(1, 3, 2, 5)) == "accepted") == (stage == Stage::done));
    }
}

TEST_CASE("power-on: the reasons to stay off") {
    CHECK(why_off(fenced(false)) == "Inquest has not found it on");
    VmsTold cluster = fenced();
    CHECK(why_off(cluster).empty());
    AgreedMember& host = *cluster.told.state.member(id(3));
    host.failures = {500, 1000};
    CHECK(why_off(cluster) == "it has failed twice within a day");
    CHECK(why_off(cluster, 500 + 86'400).empty());
    host.failures = {1000};
    host.powered_on_at = 500;
    CHECK(why_off(cluster) == "it was powered on once within the last day");
    CHECK(cluster.tell(PowerOnSet{id(3), {.stage = Stage::ordered, .by = id(1)}, 2000}) !=
          "accepted");
}

TEST_CASE("power-on: a host that was fenced for its storage has the same limits") {
    VmsTold cluster = fenced(false);
    AgreedMember& host = *cluster.told.state.member(id(3));
    host.condemnation->cause = Cause::lost_storage;
    CHECK(why_off(cluster).empty());
    host.powered_on_at = 500;
    CHECK(why_off(cluster) == "it was powered on once within the last day");
    cluster.told.state.level = 4;
    CHECK(why_off(cluster) == "it was fenced for its storage");
}

TEST_CASE("power-on: no daily limit keeps a host off that was cut off while it booted") {
    for (const bool was_found_on : {false, true}) {
        VmsTold cluster = fenced(was_found_on);
        AgreedMember& host = *cluster.told.state.member(id(3));
        host.condemnation->attempt->tasks[0].why = found_on_remark;
        host.failures = {500, 1000};
        host.powered_on_at = 500;
        CHECK(why_off(cluster).empty() != was_found_on);
        cluster.told.state.level = 4;
        CHECK_FALSE(why_off(cluster).empty());
    }
}

TEST_CASE("power-on: an order that lands after the next boot has joined leaves no host off") {
    for (const bool has_order_ended : {false, true}) {
        VmsTold cluster = half_fenced();
        const VoterSet testifiers = cluster.told.state.member(id(3))->condemnation->testifiers;
        cluster.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
        const OrderEnded ended{id(3), cluster.told.state.index, std::chrono::minutes(5)};
        if (has_order_ended) cluster.accept(ended);
        cluster.told.accept(Condemned{.member = id(3),
                                      .incarnation = Incarnation(5),
                                      .silence = std::chrono::seconds(3),
                                      .testifiers = testifiers,
                                      .wall_seconds = 1100});
        cluster.told.state.member(id(3))->failures = {500, 1000};
        CHECK(why_off(cluster).empty() != has_order_ended);
        CHECK((check_power_on(cluster.told.state, *cluster.told.state.member(id(3))) ==
               EntryRefusal::none) == has_order_ended);
    }
}

TEST_CASE("power-on: a person's order that lands late leaves the host off") {
    VmsTold cluster = half_fenced();
    AgreedMember& host = *cluster.told.state.member(id(3));
    const VoterSet testifiers = host.condemnation->testifiers;
    host.condemnation->requested_by = "alice";
    host.failures.clear();
    cluster.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    cluster.told.accept(Condemned{.member = id(3),
                                  .incarnation = Incarnation(5),
                                  .silence = std::chrono::seconds(3),
                                  .testifiers = testifiers,
                                  .wall_seconds = 1100});
    CHECK_FALSE(why_off(cluster).empty());
}

}  // namespace inquest::test::power_on_test
