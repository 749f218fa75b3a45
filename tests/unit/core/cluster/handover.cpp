// The co-owner of a VM that migrates from n1 to n2.
#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::handover_test {
namespace {

struct Moving : VmsTold {
    explicit Moving(Level level = supported_level) : VmsTold(3, level) {
        accept(guarded(1));
        accept(given(1, 1));
        accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    }
    VmHandover step(int member, HandoverStep which) const {
        return {uuid(1), id(member), Incarnation(4), 1, which, vm(1).move.index};
    }
    void fence(int member) {
        condemn(told, member);
        CHECK_MESSAGE(vm(1).co_owner, "a condemnation proves nothing");
        accept(ConfirmedOff{id(member), told.state.index, "alice"});
    }
    void check_sole_owner(int member) const {
        REQUIRE(vm(1).owner);
        CHECK(vm(1).owner->member == id(member));
        CHECK(vm(1).owner->index == told.state.index);
        CHECK(vm(1).epoch == 2);
        CHECK_FALSE(vm(1).co_owner);
    }
};

struct Shared : Moving {
    explicit Shared(Level level = supported_level) : Moving(level) {
        accept(step(1, HandoverStep::offer));
    }
};

TEST_CASE("hand-over: only the owner offers a VM, for the move that is under way") {
    Moving cluster;
    VmHandover offer = cluster.step(1, HandoverStep::offer);
    SUBCASE("the destination asks") { offer.member = id(2); }
    SUBCASE("an earlier move") { --offer.move; }
    SUBCASE("a cancelled move") { cluster.accept(VmTargetSet{uuid(1), TargetRole::running}); }
    SUBCASE("a condemned destination") { condemn(cluster.told, 2); }
    SUBCASE("its recall has overtaken it") {
        cluster.accept(cluster.step(1, HandoverStep::recall));
        cluster.check_sole_owner(1);
    }
    CHECK(cluster.tell(offer) != "accepted");
    CHECK_FALSE(cluster.vm(1).co_owner);
}

TEST_CASE("hand-over: a co-owner counts as an owner, whatever becomes of the move") {
    Shared cluster;
    cluster.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    cluster.accept(cluster.step(1, HandoverStep::recall));
    cluster.accept(MaintenanceSet{id(2), Maintenance::on});
    CHECK_FALSE(is_exempt_from_fencing(cluster.told.state, *cluster.told.state.member(id(2))));
    CHECK(cluster.tell(Removed{id(2), key(9)}) == "owned");
    CHECK(cluster.tell(VmUnguarded{uuid(1), id(1)}) == "moving");
    CHECK(cluster.tell(cluster.step(1, HandoverStep::release)) == "not-owner");
}

TEST_CASE("hand-over: the co-owner inherits the VM, so a third node needs a proof of both") {
    Shared cluster;
    SUBCASE("a release") { cluster.accept(released(1, 1)); }
    SUBCASE("a receipt") { cluster.fence(1); }
    SUBCASE("a reboot") { cluster.accept(IncarnationBegun{id(1), Incarnation(5), 4711}); }
    cluster.check_sole_owner(2);
    CHECK(cluster.tell(given(1, 3, 3)) == "owned");
    CHECK(cluster.tell(cluster.step(2, HandoverStep::release)) == "not-owner");
}

TEST_CASE("hand-over: the heir of a lost source is marked for --after, but not at level 3") {
    for (const Level level : {Level{3}, supported_level}) {
        for (const bool is_lost : {false, true}) {
            Shared cluster(level);
            set_service_options(cluster.told.state.vms.list.front().settings, {.after = {uuid(2)}});
            if (is_lost)
                cluster.accept(IncarnationBegun{id(1), Incarnation(5), 4711});
            else
                cluster.accept(released(1, 1));
            cluster.check_sole_owner(2);
            CHECK((cluster.vm(1).failed_targets == std::vector{id(2)}) == (level > 3 && is_lost));
        }
    }
}

TEST_CASE("hand-over: the owner gets a new ownership when the co-owner is gone") {
    Shared cluster;
    SUBCASE("a release keeps the move for another try") {
        cluster.accept(cluster.step(1, HandoverStep::recall));
        cluster.accept(cluster.step(2, HandoverStep::release));
        CHECK(cluster.vm(1).destination == id(2));
    }
    SUBCASE("a receipt") { cluster.fence(2); }
    SUBCASE("a reboot ends the move") {
        cluster.accept(IncarnationBegun{id(2), Incarnation(5), 4711});
        CHECK(cluster.vm(1).failed_move);
    }
    cluster.check_sole_owner(1);
    CHECK(cluster.tell(released(1, 1)) == "not-owner");
}

TEST_CASE("hand-over: the hypervisor's migration neither changes a move nor undoes a stop") {
    Moving cluster;
    const VmTargetSet incoming{.uuid = uuid(1),
                               .destination = id(2),
                               .from = id(1),
                               .is_live_only = true,
                               .is_external = true};
    CHECK(cluster.tell(incoming) == "moving");
    cluster.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    CHECK(cluster.told.tell(incoming) == EntryRefusal::target_stopped);
}

}  // namespace
}  // namespace inquest::test::handover_test
