// The cluster acts on lost storage and lost uplinks only where that helps.
#include "tests/unit/placement/service.hpp"

namespace inquest::test::recovery_test {
namespace {

using Fact = Service::Fact;

/// vm1 runs on n3, which reports that fault of its disk. n2 reads the disk.
Service with_lost_disk(Fact fault) {
    Service cluster;
    cluster.add(1, 3, {.on_storage_loss = OnStorageLoss::recover});
    cluster.report(3, fault, 1, "/srv");
    cluster.report(2, Fact::storage_readable, 1);
    return cluster;
}

const std::string unread =
    "it stays, because no other node reads all its disks, or none for long enough";
const std::string unfenced = "it stays, because only fencing ends its writes, and ";

}  // namespace

TEST_CASE("recovery: a VM whose disk fails restarts where the disk is read") {
    Service cluster = with_lost_disk(Fact::storage_failed);
    SUBCASE("on that node") {
        CHECK(cluster.recover() == "vm1 n2 storage");
        CHECK(cluster.recover() == "it restarts on n2");
    }
    SUBCASE("not without such a node") {
        cluster.host(2).findings.reset();
        CHECK(cluster.recover() == unread);
    }
    SUBCASE("not if no reader fits, and each says why") {
        cluster.report(1, Fact::storage_readable, 1);
        cluster.told.accept(MaintenanceSet{id(1), Maintenance::on});
        cluster.told.accept(MaintenanceSet{id(2), Maintenance::on});
        CHECK(cluster.recover() == "it stays, because n1 is in maintenance; n2 is in maintenance");
    }
    SUBCASE("not by an old report") {
        cluster.host(2).age = 3s;
        CHECK(cluster.recover() == unread);
    }
    SUBCASE("not in a disarmed cluster") {
        cluster.told.accept(ArmedSet{Armed::no});
        CHECK(cluster.recover() == "an armed cluster would restart it on n2");
    }
    SUBCASE("not from a node that keeps its VMs") {
        cluster.told.accept(MaintenanceSet{id(3), Maintenance::on, true});
        CHECK(cluster.recover() == "it stays, because maintenance mode keeps the VMs of n3");
    }
    SUBCASE("and costs no host if the storage then fails everywhere") {
        CHECK(cluster.recover() == "vm1 n2 storage");
        cluster.host(2).findings.reset();
        cluster.report(3, Fact::storage_hung, 1, "/srv");
        CHECK(cluster.recover() == unread);
    }
    SUBCASE("not without the option") {
        cluster.add(1, 0);
        CHECK(cluster.recover() == "it stays, because it lacks `--on-storage-loss recover`");
        cluster.told.accept(RecoveryPolicySet{{.on_storage_loss = OnStorageLoss::recover}});
        CHECK(cluster.recover() == "vm1 n2 storage");
    }
}

TEST_CASE("recovery: a host whose storage hangs is fenced") {
    Service cluster = with_lost_disk(Fact::storage_hung);
    SUBCASE("after its healthy VMs have left") {
        cluster.add(2, 3);
        CHECK(cluster.recover() == "vm2 n1 evacuation");
        CHECK(cluster.vm(2).move.is_live_only);
        CHECK(cluster.recover().starts_with("it restarts elsewhere once n3"));
        cluster.arrive(2);
        CHECK(cluster.recover() == "fence");
        CHECK(cluster.told.state.member(id(3))->condemnation->cause == Cause::lost_storage);
    }
    SUBCASE("and a try that fails holds no other fencing") {
        CHECK(cluster.recover() == "fence");
        cluster.told.accept(
            Acquitted{id(3), cluster.told.state.member(id(3))->condemnation->index});
        CHECK(cluster.told.state.fences.empty());
        CHECK(cluster.recover() == "fence");
    }
    SUBCASE("not if a healthy VM cannot leave") {
        cluster.add(2, 3);
        cluster.report(3, Fact::needs_restart, 2, "a PCI device");
        CHECK(cluster.recover().starts_with(unfenced + "vm2 cannot leave"));
    }
    SUBCASE("not after a healthy VM has failed to leave, and it says why") {
        cluster.add(2, 3);
        CHECK(cluster.recover() == "vm2 n1 evacuation");
        const GuardedVm vm = cluster.vm(2);
        ClusterEntry failed =
            entry(VmMoveFailed{vm.uuid, id(3), vm.owner->incarnation, vm.epoch, vm.move.index,
                               FailedMove::Cause::error, "it is locked"});
        failed.asked_by = id(3);
        REQUIRE(cluster.told.tell(failed) == EntryRefusal::none);
        CHECK(cluster.recover().ends_with("(last error: it is locked)"));
    }
    SUBCASE("not while its vote is needed") {
        cluster.host(3).is_vote_needed = true;
        CHECK(cluster.recover() == unfenced + "the cluster needs the vote of n3");
    }
    SUBCASE("with unguarded VMs only by a setting") {
        cluster.host(3).resources.unguarded_vms = 1;
        CHECK(cluster.recover().starts_with(unfenced + "unguarded VMs run on n3"));
        cluster.told.accept(RecoveryPolicySet{{.fence_unguarded = true}});
        CHECK(cluster.recover() == "fence");
    }
    SUBCASE("not for a VM that is being stopped") {
        cluster.accept(VmTargetSet{uuid(1), TargetRole::stopped});
        CHECK(cluster.recover().empty());
    }
}

TEST_CASE("recovery: a VM without an uplink restarts only if nothing else helps") {
    Service cluster;
    cluster.add(1, 3, {.on_network_loss = OnNetworkLoss::recover});
    cluster.report(3, Fact::no_uplink, 1, "br0");
    const auto without_proof = cluster.host(3).findings;
    cluster.report(3, Fact::unreachable, 1);
    cluster.report(2, Fact::has_uplink, 1, "br0");
    cluster.host(3).resources.ready = false;
    const std::set<VmUuid> overdue{uuid(1)};
    const std::string why = "it cannot migrate live (the hypervisor of n3 is not ready)";
    SUBCASE("after its wait") {
        CHECK(cluster.recover() == why + ", and restarts on n2 if that lasts 30s");
        CHECK(cluster.recover(overdue) == "vm1 n2 network");
        CHECK_FALSE(cluster.vm(1).move.is_live_only);
        CHECK(cluster.recover() == "it restarts on n2, unless it can still migrate");
    }
    SUBCASE("after a live move that has failed, and then on another node") {
        cluster.host(3).resources.ready = true;
        CHECK(cluster.recover(overdue) == "vm1 n2 network");
        const GuardedVm vm = cluster.vm(1);
        CHECK(vm.move.is_live_only);
        ClusterEntry failed =
            entry(VmMoveFailed{vm.uuid, id(3), vm.owner->incarnation, vm.epoch, vm.move.index,
                               FailedMove::Cause::error, "no route"});
        failed.asked_by = id(3);
        REQUIRE(cluster.told.tell(failed) == EntryRefusal::none);
        cluster.report(1, Fact::has_uplink, 1, "br0");
        cluster.wall += 30;
        CHECK(cluster.recover().starts_with("it cannot migrate live (no route)"));
        CHECK(cluster.recover(overdue) == "vm1 n1 network");
    }
    SUBCASE("not while something may reach it") {
        cluster.host(3).findings = without_proof;
        CHECK(cluster.recover(overdue).starts_with("it stays, because " + why));
    }
    SUBCASE("not without a node that has the network") {
        cluster.host(2).findings.reset();
        CHECK(cluster.recover(overdue) == "it stays, because no other node has that uplink either");
    }
    SUBCASE("not in a disarmed cluster") {
        cluster.told.accept(ArmedSet{Armed::no});
        CHECK(cluster.recover(overdue) == "an armed cluster would restart it on n2");
    }
    SUBCASE("not with `migrate`, even by an order that is under way") {
        const auto order =
            plan_recovery(cluster.told.state, cluster.hosts, cluster.wall, overdue).next.value();
        cluster.add(1, 0, {.on_network_loss = OnNetworkLoss::migrate});
        CHECK(cluster.recover(overdue) == "it stays, because " + why);
        CHECK(cluster.tell(order) == "malformed");
    }
}

TEST_CASE("recovery: the end of a maintenance returns no VM to a dead uplink") {
    Service cluster;
    cluster.add(1, 2);
    cluster.told.state.vms.vm(uuid(1))->home = id(1);
    const auto target = [&] {
        return plan_return(cluster.told.state, cluster.hosts, id(1)).at(0).to;
    };
    CHECK(target() == id(1));
    cluster.report(1, Fact::no_uplink, 1, "br0");
    CHECK(target() == no_member_id);
    cluster.report(2, Fact::no_uplink, 1, "br0");
    CHECK(target() == id(1));
}

TEST_CASE("recovery: a drain takes no uplink from a VM, but a shutdown must") {
    Service cluster;
    cluster.add(1, 1);
    const auto drain = [&] { return plan_drain(cluster.told.state, cluster.hosts, id(1)).at(0); };
    cluster.report(2, Fact::no_uplink, 1, "br0");
    CHECK(drain().to == id(3));
    CHECK_FALSE(drain().stays_for_uplink);
    cluster.report(3, Fact::no_uplink, 1, "br1");
    CHECK(drain().to == no_member_id);
    CHECK(drain().stays_for_uplink);
    CHECK(plan_evacuation(cluster.told.state, cluster.hosts, id(1)).size() == 1);
    cluster.report(1, Fact::no_uplink, 1, "br1");
    CHECK(drain().to == id(3));
}

TEST_CASE("recovery: an uplink that is always better elsewhere moves a VM three times an hour") {
    Service cluster;
    cluster.add(1, 1, {.on_network_loss = OnNetworkLoss::migrate});
    const auto lose_uplink = [&] {
        const int owner = cluster.vm(1).owner->member.value;
        for (placement::Host& host : cluster.hosts) host.findings.reset();
        cluster.report(owner, Fact::no_uplink, 1, "br0");
        cluster.report(3 - owner, Fact::has_uplink, 1, "br0");
        cluster.wall += 60;
        return cluster.recover();
    };
    for (const char* move : {"vm1 n2 network", "vm1 n1 network", "vm1 n2 network"}) {
        CHECK(lose_uplink() == move);
        CHECK(cluster.vm(1).move.is_live_only);
        cluster.arrive(1);
    }
    CHECK(lose_uplink() == "it stays, because it has had 3 such moves within an hour");
    cluster.wall += 3600;
    CHECK(lose_uplink() == "vm1 n1 network");
}

TEST_CASE("recovery: failed moves use no budget, and the targets take turns") {
    Service cluster;
    cluster.add(1, 1, {.on_network_loss = OnNetworkLoss::migrate});
    cluster.report(1, Fact::no_uplink, 1, "br0");
    for (const int other : {2, 3}) cluster.report(other, Fact::has_uplink, 1, "br0");
    for (int turn = 0; turn < 8; ++turn) {
        REQUIRE(cluster.recover() == (turn % 2 == 0 ? "vm1 n2 network" : "vm1 n3 network"));
        const GuardedVm vm = cluster.vm(1);
        cluster.accept(VmMoveFailed{vm.uuid, id(1), vm.owner->incarnation, vm.epoch, vm.move.index,
                                    FailedMove::Cause::error, "no route"});
        cluster.wall += 29;
        CHECK(cluster.recover().starts_with("it stays"));
        cluster.wall += 1;
    }
    CHECK(cluster.vm(1).automatic_moves.size() == 1);
    CHECK_FALSE(cluster.recover().ends_with("within an hour (last error: no route)"));
}

TEST_CASE("recovery: further nodes get a live try, and the third order allows the restart") {
    Service cluster;
    cluster.told = VmsTold(5).told;
    for (const int number : {4, 5}) {
        cluster.hosts.push_back(cluster.host(1));
        cluster.hosts.back().member = id(number);
    }
    cluster.add(1, 1, {.on_network_loss = OnNetworkLoss::recover});
    cluster.report(1, Fact::no_uplink, 1, "br0");
    cluster.report(1, Fact::unreachable, 1);
    for (const int other : {2, 3, 4, 5}) cluster.report(other, Fact::has_uplink, 1, "br0");
    const auto is_live_try = [&](const std::string& to) {
        REQUIRE(cluster.recover({uuid(1)}) == "vm1 " + to + " network");
        const GuardedVm vm = cluster.vm(1);
        cluster.accept(VmMoveFailed{vm.uuid, id(1), vm.owner->incarnation, vm.epoch, vm.move.index,
                                    FailedMove::Cause::error, "no route"});
        cluster.wall += 30;
        return vm.move.is_live_only;
    };
    CHECK(is_live_try("n2"));
    SUBCASE("three nodes are left") {
        CHECK(is_live_try("n3"));
        CHECK_FALSE(is_live_try("n4"));
    }
    SUBCASE("only one of them fits") {
        for (const int full : {4, 5}) cluster.host(full).resources.memory.available_mib = 0;
        CHECK_FALSE(is_live_try("n3"));
    }
}

}  // namespace inquest::test::recovery_test
