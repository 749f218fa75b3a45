// What keeps a condemned node from being fenced: holds and maintenance.
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/placement/plans.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::holds_test {
namespace {

struct Owner : VmsTold {
    explicit Owner(Level level = supported_level) : VmsTold(3, level) {
        told.accept(FencePlanSet{id(3), plan({"san", "bmc-n3"})});
        accept(guarded(1));
        accept(given(1, 3));
        hands.push_back(id(1));
        hands.push_back(id(2));
    }
    std::optional<FenceBegun> next(const FenceContext& means) const {
        return next_fence(told.state, *told.state.member(id(3)), means, {.ended = 1h});
    }
    std::string_view tell_silence() {
        VoterSet testifiers;
        testifiers.push_back(id(1));
        testifiers.push_back(id(2));
        return tell(Condemned{.member = id(3),
                              .incarnation = Incarnation(4),
                              .silence = 3s,
                              .testifiers = testifiers});
    }
    FenceExecutors hands;
};

}  // namespace

TEST_CASE("holds: only the level that reports the node off passes, and it is not counted") {
    Owner cluster;
    condemn(cluster.told, 3, Hold::too_many);
    CHECK(placement::describe(cluster.told.state, {uuid(1), placement::VmBlocker::owner_not_fenced})
              .ends_with("`inquest release n3` ends the hold"));
    CHECK_FALSE(cluster.next({cluster.hands}));
    FenceBegun cut = begin(cluster.told, 0, {id(1)});
    cut.reported_off = true;
    CHECK(cluster.tell(cut) == "malformed");
    const auto off = cluster.next({.executors = cluster.hands, .fence_level_reporting_off = 1});
    REQUIRE((off && off->fence_level == 1 && off->reported_off));
    cluster.accept(*off);
    CHECK(cluster.told.state.fences.empty());
    cluster.accept(answer(cluster.told, 0, id(1), FenceStatus::failed));
    CHECK_FALSE(cluster.next({cluster.hands}));
    cluster.accept(HoldSet{id(3), condemnation(cluster.told).index, Hold::none});
    cluster.accept(cluster.next({cluster.hands}).value());
    CHECK(cluster.told.state.fences.size() == 1);
}

TEST_CASE("holds: a level does not wait for a reset that cannot count") {
    for (const Trusted trusted : {Trusted::yes, Trusted::no}) {
        Told told = owned_by_n3().told;
        told.accept(FencePlanSet{id(3), plan({"pdu-a+self", "bmc-n3"})});
        told.accept(SelfFencingSet{id(3),
                                   Incarnation(4),
                                   told.state.timing_index,
                                   {.trusted = trusted, .reset_within = 9s}});
        condemn(told);
        told.accept(begin(told, 0, {id(1)}));
        told.accept(answer(told, 0, id(1)));
        check_silence(told);
        FenceExecutors hands;
        hands.push_back(id(1));
        const AgreedMember& n3 = *told.state.member(id(3));
        CHECK(why_self_is_void(n3).empty() == (trusted == Trusted::yes));
        CHECK(next_fence(told.state, n3, {hands}, {}).has_value() == (trusted == Trusted::no));
    }
}

TEST_CASE("holds: explain says whether maintenance spares a node") {
    Owner cluster;
    const auto explained = [&] {
        const ClusterState& state = cluster.told.state;
        return explain_maintenance(state, *state.member(id(3))).value_or(Explanation{}).claim;
    };
    CHECK(explained().empty());
    cluster.accept(MaintenanceSet{id(3), Maintenance::on});
    CHECK(explained().ends_with("the cluster fences it if it fails"));
    cluster.accept(MaintenanceSet{id(3), Maintenance::on, true});
    CHECK(explained().ends_with("nor fences it, and does not recover its VMs"));
}

TEST_CASE("holds: the coordinator does not hold a node that a person has released") {
    Owner cluster;
    condemn(cluster.told, 3, Hold::too_many);
    const std::uint64_t index = condemnation(cluster.told).index;
    cluster.accept(HoldLifted{id(3), index});
    CHECK(cluster.tell(HoldSet{id(3), index, Hold::too_many}) == "being-fenced");
}

TEST_CASE("holds: each member gets its turn at each level, a good probe first") {
    Owner cluster;
    condemn(cluster.told);
    const std::vector<DeviceProbe> probes{{id(2), id(3), "bmc-n3", true}};
    std::string turns;
    for (int attempt = 0; attempt < 4; ++attempt) {
        const FenceBegun begun = cluster.next({cluster.hands, probes}).value();
        turns += std::to_string(begun.fence_level) + ":" + std::to_string(begun.by[0].value) + " ";
        cluster.accept(begun);
        cluster.accept(answer(cluster.told, 0, begun.by[0], FenceStatus::failed));
    }
    CHECK(turns == "0:1 1:2 0:2 1:1 ");
}

TEST_CASE("holds: maintenance spares an owner only if a person left its VMs there") {
    Owner draining;
    draining.accept(MaintenanceSet{id(3), Maintenance::on});
    CHECK(draining.tell_silence() == "accepted");

    Owner keeping;
    keeping.accept(MaintenanceSet{id(3), Maintenance::on, true});
    CHECK(keeping.tell_silence() == "in-maintenance");
    Condemned word = wish();
    word.is_confirmed_off = true;
    CHECK(Owner().tell(word) == "no-condemnation");
    keeping.accept(word);
    CHECK_FALSE(keeping.owned());
}

TEST_CASE("level 2: maintenance spares every node, and that outlasts the upgrade") {
    Owner upgraded(2);
    upgraded.accept(MaintenanceSet{id(3), Maintenance::on});
    CHECK(upgraded.tell_silence() == "in-maintenance");
    CHECK(upgraded.tell(wish()) == "in-maintenance");
    raise_level(upgraded.told);
    CHECK(upgraded.tell_silence() == "in-maintenance");
    CHECK(upgraded.tell(wish()) == "accepted");
}

}  // namespace inquest::test::holds_test
