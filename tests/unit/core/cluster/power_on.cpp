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
    CHECK(why_off(fenced(false)) == "Inquest has not found it on before it switched it off");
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

}  // namespace inquest::test::power_on_test
