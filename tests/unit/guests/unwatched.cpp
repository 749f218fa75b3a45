// inquestd marks the VMs whose disks can change while no guard looks.
#include "heartbeat/guests/vm_reports.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"
#include "vmguard/domain/summary.hpp"

#include <doctest/doctest.h>

namespace inquest::test::unwatched_test {
namespace {

using Drift = VmDrift::What;

/// Member 3 owns vm1, and its guard has just reported.
struct Owner {
    explicit Owner(Level level = 5, const VmSettings& settings = vm_settings())
        : cluster(3, level) {
        cluster.accept(guarded(1, settings));
        cluster.accept(given(1, 3));
        reports.take(wire::GuardStatus{.guests = RunningVms::some});
    }

    Drift after_seconds(int seconds) {
        for (int i = 0; i < seconds; ++i) reports.watch_guard(cluster.told.state);
        return cluster.vm(1).drift.what;
    }

    VmsTold cluster;
    guests::VmReports reports{
        {id(3), Incarnation(4), cluster.told.state.member(id(3))->boot_tag},
        {.ask =
             [this](ClusterEntry::Body body) {
                 cluster.told.tell(std::move(body));
                 return RequestId(1);
             },
         .progress = [](RequestId) { return std::optional<agreement::RequestStatus>(); }}};
};

TEST_CASE("unwatched: a guard that has ended leaves its VMs marked within a second") {
    Owner node;
    node.reports.take(std::nullopt);
    CHECK(node.after_seconds(0) == Drift::none);
    CHECK(node.after_seconds(1) == Drift::unwatched);
}

TEST_CASE("unwatched: a guard that stands still does so within three seconds") {
    Owner node;
    CHECK(node.after_seconds(2) == Drift::none);
    node.reports.take(wire::GuardStatus{.guests = RunningVms::some});
    CHECK(node.after_seconds(2) == Drift::none);
    CHECK(node.after_seconds(1) == Drift::unwatched);
}

TEST_CASE("unwatched: a VM whose disks cannot change unseen gets no mark") {
    SUBCASE("the guard has ended without guests") {
        Owner node;
        node.reports.take(wire::GuardStatus{.guests = RunningVms::none});
        node.reports.take(std::nullopt);
        CHECK(node.after_seconds(10) == Drift::none);
    }
    SUBCASE("it has not started yet") {
        Owner node;
        node.reports.take(wire::GuardStatus{
            .guests = RunningVms::some,
            .vms = {{.uuid = uuid(1), .epoch = 1, .state = wire::VmState::vetoed}}});
        CHECK(node.after_seconds(10) == Drift::none);
    }
    SUBCASE("all nodes of Proxmox VE read its definition") {
        VmSettings settings = vm_settings();
        settings.definition = VmDefinition(std::string(domain::summary_head));
        Owner node(5, settings);
        CHECK(node.after_seconds(10) == Drift::none);
    }
}

TEST_CASE("unwatched: a guard that wakes releases no VM that still has the mark") {
    Owner node;
    REQUIRE(node.after_seconds(3) == Drift::unwatched);
    node.reports.take(
        wire::GuardStatus{.vms = {{.uuid = uuid(1), .epoch = 1, .state = wire::VmState::gone}}});
    node.reports.submit_pending(node.cluster.told.state);
    CHECK(node.cluster.vm(1).owner);
    node.cluster.accept(VmDrifted{uuid(1), id(3), Incarnation(4), 1, Drift::none, ""});
    node.reports.submit_pending(node.cluster.told.state);
    CHECK_FALSE(node.cluster.vm(1).owner);
}

TEST_CASE("unwatched: the mark waits for level 5, and replaces no other") {
    const VmDrifted mark{uuid(1), id(3), Incarnation(4), 1, Drift::unwatched, ""};
    CHECK(level_of(ClusterEntry{.body = mark}) == 5);
    CHECK(Owner(4).after_seconds(10) == Drift::none);
    Owner node;
    node.cluster.accept(VmDrifted{uuid(1), id(3), Incarnation(4), 1, Drift::changing, "vda"});
    CHECK(node.cluster.tell(mark) == "already");
}

TEST_CASE("unwatched: a person's choice of the agreed disks voids the notes, from level 5 on") {
    const VmTargetSet choice{.uuid = uuid(1), .discard_drift = true};
    Owner node;
    node.cluster.accept(choice);
    CHECK(node.cluster.vm(1).disks_chosen_at == node.cluster.told.state.index);
    Owner older(4);
    older.cluster.tell(choice);
    CHECK(older.cluster.vm(1).disks_chosen_at == 0);
}

}  // namespace
}  // namespace inquest::test::unwatched_test
