// A storage cut that outlives its member.
#include "tests/unit/core/cluster/proof_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::removed_machines_test {
namespace {

ProofCluster cut_and_removed(Level level = supported_level) {
    ProofCluster cluster(plan({"bmc-n3", "san"}), level);
    if (level >= 4) cluster.identify(3, 33);
    cluster.accept(PowerReported{id(3), Incarnation(4), bmc(3), true});
    cluster.fail_over(1);
    cluster.accept(released(1, 1, 2));
    cluster.accept(Removed{id(3), key(2)});
    return cluster;
}

/// It boots with the kernel of the removed machine.
void join_as(ProofCluster& cluster, const char* name) {
    AgreedMember member = newcomer(4);
    member.name = name;
    cluster.accept(Invited{member});
    cluster.accept(Joined{id(4), secret_of(4)});
    cluster.accept(IncarnationBegun{id(4), Incarnation(4), 40U});
    cluster.enforce(4);
}

std::string_view unfence(ProofCluster cluster) {
    return cluster.tell(UnfencingBegun{id(4), Incarnation(4), "san", cluster.told.state.index});
}

}  // namespace

TEST_CASE("removed machines: a successor takes only VMs on other storage") {
    ProofCluster cluster = cut_and_removed();
    join_as(cluster, "n3");
    CHECK(unfence(cluster) == "predecessor");
    CHECK(cluster.tell(given(1, 4, 3)) == "predecessor");
    cluster.accept(given(2, 4));
    cluster.accept(RemovedMachineOff{id(3), Receipt::operator_confirmed, {}, "alice"});
    const std::uint64_t proof = cluster.told.state.index;
    CHECK(cluster.tell(given(1, 4, 3)) == "being-fenced");
    cluster.accept(OrderEnded{id(4), proof, 8s});
    CHECK(unfence(cluster) == "accepted");
    cluster.accept(given(1, 4, 3));
}

TEST_CASE("removed machines: the plug makes a successor too") {
    ProofCluster cluster = cut_and_removed();
    join_as(cluster, "n4");
    CHECK(unfence(cluster) == "accepted");
    FenceDevice san = *cluster.told.state.device("san");
    san.plugs = {{id(4), "6,7"}};
    cluster.accept(FenceDeviceSet{san});
    CHECK(unfence(cluster) == "predecessor");
}

TEST_CASE("removed machines: the power device counts until an invitation") {
    ProofCluster cluster = cut_and_removed();
    const RemovedMachineOff off{id(3), Receipt::power_off};
    CHECK(ProofCluster(cluster).tell(off) == "accepted");
    cluster.accept(Invited{newcomer(4)});
    CHECK(cluster.tell(off) == "no-switch");
}

TEST_CASE("removed machines: the whole self-fencing wait is a proof") {
    ProofCluster cluster = cut_and_removed();
    const Duration wait = cluster.told.state.timing.lease + 10s;
    CHECK(cluster.tell(RemovedMachineOff{id(3), Receipt::self_fence_elapsed, wait}) == "too-soon");
    cluster.accept(RemovedMachineOff{id(3), Receipt::self_fence_elapsed, wait + 5s});
}

TEST_CASE("removed machines: the same hardware is a proof once it has booted") {
    ProofCluster cluster = cut_and_removed();
    join_as(cluster, "n3");
    ProofCluster other = cluster;
    cluster.identify(4, 33);
    other.identify(4, 44);
    CHECK(unfence(cluster) == "predecessor");
    for (ProofCluster* one : {&cluster, &other})
        one->accept(IncarnationBegun{id(4), Incarnation(5), 50U});
    CHECK(cluster.told.state.removed_machines.empty());
    CHECK(other.told.state.removed_machines.size() == 1);
}

TEST_CASE("removed machines: none after a power-off, or below level 4") {
    CHECK(cut_and_removed(3).told.state.removed_machines.empty());
    ProofCluster cluster(plan({"bmc-n3", "san"}));
    cluster.fail_over(0);
    cluster.accept(Removed{id(3), key(2)});
    CHECK(cluster.told.state.removed_machines.empty());
}

}  // namespace inquest::test::removed_machines_test
