// `inquest cluster stop` and `start`: the marks in the ledger, and the coordinator's order.
#include "heartbeat/placement/cluster_stop.hpp"

#include "tests/unit/placement/service.hpp"

namespace inquest::test::cluster_stop {
namespace {

constexpr ClusterTargetSet stop_all{TargetRole::stopped};
constexpr ClusterTargetSet start_all{TargetRole::running};

/// vm3 starts after vm2, and that after vm1.
struct Chain : Service {
    Chain() {
        add(1, 1);
        add(2, 2, {.after = {uuid(1)}});
        add(3, 3, {.after = {uuid(2)}});
    }

    /// Commits the stops that are due.
    std::string stops(Duration now = 0s) {
        std::string names;
        while (const auto next = coordinator.next(told.state, Instant{} + now)) {
            accept(*next);
            names += vms().vm(next->uuid)->name;
        }
        return names;
    }

    placement::ClusterStop coordinator;
};

TEST_CASE_FIXTURE(Chain, "a VM stops once the later ones have ended, or have overrun their time") {
    told.state.vms.vm(uuid(2))->startup.down_seconds = 600;
    CHECK(stops() == "");
    accept(stop_all);
    CHECK(tell(stop_all) == "already");
    CHECK(stops() == "vm3");
    accept(released(3, 3));
    CHECK(stops() == "vm2");
    CHECK(stops(629s) == "");
    CHECK(stops(630s) == "vm1");
}

TEST_CASE_FIXTURE(Chain, "a VM that is down stops at once, and the others keep their order") {
    accept(stop_all);
    accept(released(2, 2));
    CHECK(stops() == "vm2vm3");
}

TEST_CASE_FIXTURE(Chain, "a guest that has migrated gets its owner before its stop") {
    accept(stop_all);
    accept(VmTargetSet{.uuid = uuid(3), .destination = id(1)});
    VmReleased migrated = released(3, 3);
    migrated.migrated_to = id(1);
    accept(migrated);
    CHECK(stops() == "");
    accept(given(3, 1, 2));
    CHECK(stops() == "vm3");
}

TEST_CASE_FIXTURE(Chain, "the cluster starts only the VMs that it has stopped") {
    for (const int number : {1, 2, 3}) accept(released(number, number));
    accept(VmTargetSet{uuid(1), TargetRole::stopped});
    accept(stop_all);
    CHECK(stops() == "vm2vm3");
    accept(VmTargetSet{uuid(2), TargetRole::stopped});
    accept(start_all);
    CHECK(vm(1).target_role == TargetRole::stopped);
    CHECK(vm(2).target_role == TargetRole::stopped);
    CHECK(vm(3).target_role == TargetRole::running);
    CHECK(tell(start_all) == "already");
}

TEST_CASE_FIXTURE(Chain, "a stop that a start has overtaken has no effect") {
    accept(stop_all);
    const VmTargetSet late = coordinator.next(told.state, {}).value();
    SUBCASE("of the cluster") { accept(start_all); }
    SUBCASE("of the VM") { accept(VmTargetSet{uuid(3), TargetRole::running}); }
    CHECK(tell(late) == "already");
    CHECK(level_of(entry(late)) == 4);
    CHECK(level_of(entry(stop_all)) == 4);
}

}  // namespace
}  // namespace inquest::test::cluster_stop
