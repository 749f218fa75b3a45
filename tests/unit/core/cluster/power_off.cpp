// When a power device's "off" becomes a receipt, and how long a contradiction lasts.
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/unit/core/cluster/proof_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::power_off_test {
namespace {

using Evidence = Contradiction::Evidence;

struct Cluster : ProofCluster {
    explicit Cluster(const FenceTopology& levels, Cause cause = Cause::silence)
        : ProofCluster(levels) {
        identify(2, 2);
        identify(3, 3);
        condemn(told);
        told.state.member(id(3))->condemnation->cause = cause;
    }

    void order(std::vector<MemberId> by = {id(1)}, std::vector<MemberId> heard = {id(1), id(2)}) {
        FenceBegun begun = begin(told, 0, std::move(by));
        begun.heard = std::move(heard);
        told.accept(begun);
    }
    void says_off(std::uint64_t identity = 0, int task = 0) {
        FenceResultRecorded result = answer(told, task, id(1));
        result.identity = BmcIdentity(identity);
        told.accept(result);
    }
    std::string_view check(Duration silence, std::vector<MemberId> heard = {id(1), id(2)}) {
        return tell(
            PowerOffChecked{id(3), condemnation(told).power_index, silence, std::move(heard)});
    }

    Receipt receipt() const { return condemnation(told).receipt; }
    Evidence evidence() const { return target().contradictions.at(0).evidence; }
};

bool is_contradicted(const ProofCluster& cluster, int member) {
    return !cluster.told.state.member(id(member))->contradictions.empty();
}

}  // namespace

TEST_CASE("power-off: it counts once the node is silent, and no later level overtakes the check") {
    Cluster cluster(plan({"bmc-n3", "pdu-a"}));
    cluster.order();
    CHECK(cluster.check(1s) == "already");
    const PowerOffChecked before_answer{id(3), condemnation(cluster.told).power_index, 1s};
    cluster.says_off();
    CHECK(cluster.receipt() == Receipt::none);
    CHECK(cluster.tell(before_answer) == "no-attempt");
    FenceExecutors executors;
    executors.push_back(id(1));
    CHECK_FALSE(next_fence(cluster.told.state, cluster.target(), {executors}, {}));
    CHECK(cluster.check(1s) == "accepted");
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("level 4: a power-off counts without a check") {
    ProofCluster cluster(plan({"bmc-n3"}), 4);
    condemn(cluster.told);
    cluster.accept(begin(cluster.told, 0, {id(1)}));
    cluster.accept(answer(cluster.told, 0, id(1)));
    CHECK(condemnation(cluster.told).receipt == Receipt::power_off);
}

TEST_CASE("power-off: a node that stays heard contradicts the device, after the settling time") {
    Cluster cluster(plan({"bmc-n3"}));
    cluster.order();
    cluster.says_off();
    const ClusterState& state = cluster.told.state;
    CHECK_FALSE(is_power_check_due(state, condemnation(cluster.told), 100ms, 1s));
    CHECK_FALSE(is_power_check_due(state, condemnation(cluster.told), 1s, 0s));
    CHECK(is_power_check_due(state, condemnation(cluster.told), 3s, 0s));
    CHECK(cluster.check(0s) == "accepted");
    CHECK(cluster.receipt() == Receipt::none);
    CHECK(cluster.evidence() == Evidence::false_fence);
}

TEST_CASE("power-off: one feed of two does not silence the node, and contradicts nothing") {
    Cluster cluster(plan({"pdu-a+pdu-b"}));
    cluster.order({id(1), id(1)});
    cluster.says_off();
    CHECK(cluster.check(0s) == "accepted");
    CHECK_FALSE(is_contradicted(cluster, 3));
    cluster.says_off(0, 1);
    cluster.check(1s);
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("power-off: another node that falls silent voids it, until that node is heard") {
    Cluster cluster(plan({"bmc-n3"}));
    cluster.order();
    SUBCASE("after an answer") { cluster.says_off(); }
    SUBCASE("after a timeout") {
        cluster.accept(answer(cluster.told, 0, id(1), FenceStatus::failed));
    }
    SUBCASE("and the attempt is taken over") {
        cluster.order({id(1)}, {id(1)});
        cluster.says_off();
    }
    CHECK(cluster.check(1s, {id(1)}) == "accepted");
    CHECK(cluster.receipt() == Receipt::none);
    CHECK(cluster.target().contradictions.at(0).silenced == std::vector{id(2)});
    CHECK(cluster.tell(begin(cluster.told, 0, {id(1)})) == "contradicted");
    cluster.accept(
        ContradictionEnded{id(3), "bmc-n3", cluster.target().contradictions.at(0).index});
    CHECK(cluster.receipt() == Receipt::none);
    cluster.order();
    cluster.says_off();
    cluster.check(1s);
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("power-off: a node that falls silent at two orders contradicts the device for good") {
    Cluster cluster(plan({"bmc-n3"}));
    for (const char* outcome : {"accepted", "contradicted"}) {
        cluster.order();
        cluster.says_off();
        cluster.check(1s, {id(1)});
        const std::uint64_t index = cluster.target().contradictions.at(0).index;
        CHECK(cluster.tell(ContradictionEnded{id(3), "bmc-n3", index}) == outcome);
    }
}

TEST_CASE("power-off: a doubt waits for every node that has fallen silent") {
    Cluster cluster(plan({"bmc-n3"}));
    cluster.order();
    cluster.accept(IncarnationBegun{id(2), Incarnation(5), 50U});
    cluster.says_off();
    cluster.check(1s, {id(2)});
    CHECK(cluster.target().contradictions.at(0).silenced == std::vector{id(2), id(1)});
}

TEST_CASE("power-off: another node's new boot shows that it was silent") {
    Cluster cluster(plan({"bmc-n3"}));
    cluster.order();
    cluster.says_off();
    cluster.accept(IncarnationBegun{id(2), Incarnation(5), 50U});
    cluster.check(1s);
    CHECK(cluster.receipt() == Receipt::none);
    CHECK(cluster.evidence() == Evidence::other_silent);
}

TEST_CASE("power-off: a node that was silent before the order voids nothing") {
    Cluster cluster(plan({"bmc-n3"}));
    cluster.order({id(1)}, {id(1)});
    cluster.says_off();
    cluster.check(1s, {id(1)});
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("power-off: the `off` that condemned the node counts early only from its own BMC") {
    Cluster cluster(plan({"bmc-n3"}), Cause::power_off);
    cluster.order();
    SUBCASE("its own") {
        cluster.says_off(3);
        cluster.check(1s);
        CHECK(cluster.receipt() == Receipt::power_off);
    }
    SUBCASE("no identity") {
        cluster.says_off();
        CHECK(cluster.check(1s) == "accepted");
        CHECK(cluster.check(2s) == "already");
        CHECK(cluster.receipt() == Receipt::none);
        cluster.check(cluster.told.state.timing.condemn_after);
        CHECK(cluster.receipt() == Receipt::power_off);
    }
    SUBCASE("another") {
        cluster.says_off(2);
        cluster.check(1h);
        CHECK(cluster.receipt() == Receipt::none);
        CHECK(cluster.evidence() == Evidence::other_identity);
    }
}

TEST_CASE("power-off: an early `off` frees the VMs that the same level has cut off") {
    Cluster cluster(plan({"pdu-a+san"}), Cause::power_off);
    cluster.order({id(1), id(1)});
    cluster.says_off();
    cluster.says_off(0, 1);
    cluster.check(1s);
    CHECK(cluster.receipt() == Receipt::storage_cut);
    CHECK(is_owner_fenced(cluster.told.state, cluster.told.state.vms.list.at(0)));
    cluster.check(cluster.told.state.timing.condemn_after);
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("power-off: only a cut or a BMC with an identity of its own ends the wait") {
    ProofCluster cluster(plan({"bmc-n3", "pdu-a", "pdu-a+san"}));
    const auto ends_wait = [&](std::size_t level) {
        return may_end_wait(cluster.told.state, cluster.target(),
                            cluster.target().fence.levels[level]);
    };
    cluster.identify(3, 3);
    CHECK_FALSE(ends_wait(0));
    cluster.identify(2, 2);
    CHECK(ends_wait(0));
    CHECK_FALSE(ends_wait(1));
    CHECK(ends_wait(2));
}

TEST_CASE("former contradictions: they return with the outlet, until a person confirms") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.accept(cluster.contradicted());
    const auto take_out_and_back = [&] {
        cluster.accept(FencePlanSet{id(3), plan({"pdu-a"})});
        cluster.accept(FenceDeviceDropped{"bmc-n3"});
        cluster.accept(FenceDeviceSet{bmc(3)});
        cluster.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    };
    const auto says_on = [&] {
        const std::uint64_t index = cluster.target().contradictions.at(0).index;
        return cluster.tell(ContradictionEnded{id(3), "bmc-n3", index});
    };
    SUBCASE("dropped") { take_out_and_back(); }
    SUBCASE("with other options, and the same address") {
        FenceDevice same = bmc(3);
        same.agent = "fence_idrac";
        same.options = {{"inet4_only", "1"}, {"ipaddr", "192.0.2.103"}, {"ipport", "623"}};
        cluster.accept(FenceDeviceSet{same});
    }
    SUBCASE("corrected, and changed back") {
        FenceDevice corrected = bmc(4);
        corrected.name = "bmc-n3";
        cluster.accept(FenceDeviceSet{corrected});
        CHECK(says_on() == "accepted");
        cluster.accept(FenceDeviceSet{bmc(3)});
    }
    CHECK(says_on() == "contradicted");
    cluster.accept(DevicesConfirmed{id(3), "alice"});
    CHECK(says_on() == "accepted");
    take_out_and_back();
    CHECK_FALSE(is_contradicted(cluster, 3));
}

TEST_CASE("former contradictions: a later member inherits them, and an older one does not") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.accept(cluster.contradicted());
    condemn(cluster.told);
    cluster.accept(ConfirmedOff{id(3), condemnation(cluster.told).index, "alice"});
    cluster.accept(Removed{id(3), key(2)});
    cluster.accept(FencePlanSet{id(2), plan({"bmc-n3"})});
    CHECK_FALSE(is_contradicted(cluster, 2));
    cluster.accept(FencePlanSet{id(2), {}});
    cluster.accept(Invited{newcomer(4)});
    cluster.accept(FencePlanSet{id(4), plan({"bmc-n3"})});
    CHECK(is_contradicted(cluster, 4));
}

}  // namespace inquest::test::power_off_test
