// The rules for hibernated VMs, and for claims.
#include "heartbeat/core/cluster/saved_memory.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::saved_memory_test {
namespace {

using What = VmFailure::What;

/// n3 owns vm1, and has saved its memory.
struct Hibernated : VmsTold {
    explicit Hibernated(Level level = supported_level) : VmsTold(3, level) {
        accept(guarded(1));
        accept(given(1, 3));
        accept(failed(1, 3, 100, What::saved));
    }
    MemberId saved_on() const { return memory_node(told.state, vm(1)); }
    void boot() { told.accept(IncarnationBegun{id(3), Incarnation(5), 77}); }
};

TEST_CASE("saved memory: a released VM goes only to the node that has it") {
    Hibernated cluster;
    cluster.accept(released(1, 3));
    CHECK(cluster.tell(given(1, 2, 2)) == "memory-elsewhere");
    cluster.boot();
    cluster.enforce(3, 5);
    cluster.accept(given(1, 3, 2, 5));
    CHECK(is_hibernated(cluster.told.state, cluster.vm(1)));
    cluster.accept(VmTargetSet{uuid(1)});
    CHECK_FALSE(is_hibernated(cluster.told.state, cluster.vm(1)));
    CHECK(cluster.saved_on() == id(3));
}

TEST_CASE("saved memory: only --restart moves the VM") {
    Hibernated cluster;
    VmTargetSet move{.uuid = uuid(1), .destination = id(2)};
    CHECK(cluster.tell(move) == "memory-elsewhere");
    move.discards_memory = true;
    cluster.accept(move);
    CHECK(cluster.saved_on() == no_member_id);
}

TEST_CASE("saved memory: it outlasts a boot of its owner, unless the guest may have run") {
    Hibernated cluster;
    SUBCASE("a power cut") {
        cluster.boot();
        CHECK(cluster.saved_on() == id(3));
    }
    SUBCASE("a crash after a request to start it") {
        cluster.accept(VmTargetSet{uuid(1)});
        cluster.boot();
        CHECK(cluster.saved_on() == no_member_id);
        cluster.accept(given(1, 2, 2));
        CHECK_FALSE(cluster.vm(1).saved_memory);
    }
    SUBCASE("a shutdown without a release") {
        cluster.accept(VmTargetSet{uuid(1)});
        cluster.told.state.member(id(3))->departure = Departure::presumed;
        cluster.boot();
        CHECK(cluster.saved_on() == id(3));
    }
}

TEST_CASE("saved memory: a save ends a move, and a start uses the memory up") {
    Hibernated cluster;
    cluster.accept(failed(1, 3, 101, What::started));
    CHECK(cluster.saved_on() == no_member_id);
    cluster.accept(VmTargetSet{.uuid = uuid(1), .destination = id(2)});
    cluster.accept(failed(1, 3, 102, What::saved));
    CHECK(cluster.vm(1).destination == no_member_id);
    CHECK(cluster.saved_on() == id(3));
}

TEST_CASE("saved memory: it counts from the rise to level 5") {
    Hibernated cluster(4);
    CHECK(cluster.saved_on() == no_member_id);
    cluster.told.accept(LevelSet{5, "0.6"});
    CHECK(cluster.saved_on() == id(3));
}

TEST_CASE("claims: a stopped VM has an owner for its backup, and runs once its guest has begun") {
    VmsTold cluster;
    cluster.accept(guarded(1));
    cluster.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    VmAssigned claim = given(1, 3);
    claim.is_claim = true;
    ClusterEntry said = entry(claim);
    said.asked_by = id(2);
    CHECK(word(cluster.told.tell(said)) == "malformed");
    said.asked_by = id(3);
    REQUIRE(word(cluster.told.tell(said)) == "accepted");
    CHECK(cluster.vm(1).target_role == TargetRole::stopped);
    SUBCASE("a start elsewhere waits for the release") {
        cluster.accept(VmTargetSet{.uuid = uuid(1), .destination = id(2)});
        CHECK(cluster.tell(given(1, 2, 2)) == "owned");
        cluster.accept(released(1, 3));
        cluster.accept(given(1, 2, 2));
        CHECK(cluster.vm(1).was_stopped);
    }
    SUBCASE("a start on that node as the backup ends keeps its node") {
        cluster.accept(VmTargetSet{.uuid = uuid(1), .destination = id(3)});
        cluster.accept(released(1, 3));
        CHECK(cluster.vm(1).destination == id(3));
    }
    SUBCASE("Start resumes the backup's QEMU") {
        cluster.accept(failed(1, 3, 100, What::started));
        CHECK(cluster.vm(1).target_role == TargetRole::running);
    }
    CHECK_FALSE(cluster.vm(1).is_claimed);
}

}  // namespace
}  // namespace inquest::test::saved_memory_test
