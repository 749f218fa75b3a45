// Power devices that do not switch their node.
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/unit/core/cluster/proof_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::contradictions_test {
namespace {

using Evidence = Contradiction::Evidence;

std::string_view says_on(ProofCluster& cluster, std::uint64_t identity = 0) {
    const std::uint64_t index = cluster.target().contradictions.at(0).index;
    return cluster.tell(ContradictionEnded{id(3), "bmc-n3", index, BmcIdentity(identity)});
}

}  // namespace

TEST_CASE("contradictions: the device gets no order, also after a reboot") {
    ProofCluster cluster(plan({"bmc-n3", "pdu-a"}));
    cluster.accept(cluster.contradicted());
    CHECK(cluster.tell(cluster.contradicted()) == "already");
    CHECK(devices_to_power_on(cluster.told.state, cluster.target()).at(0)->name == "pdu-a");
    condemn(cluster.told);
    CHECK(cluster.tell(begin(cluster.told, 0, {id(1)})) == "contradicted");
    FenceExecutors executors;
    executors.push_back(id(1));
    CHECK(next_fence(cluster.told.state, cluster.target(), {executors}, {}).value().fence_level ==
          1);
    cluster.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    CHECK(cluster.target().contradictions.size() == 1);
}

TEST_CASE("contradictions: `fence off` condemns no node that nothing can switch") {
    ProofCluster cluster(plan({"bmc-n3", "self"}));
    cluster.accept(cluster.contradicted());
    CHECK(cluster.tell(wish()) == "contradicted");
}

TEST_CASE("contradictions: a running order gives no receipt") {
    ProofCluster cluster(plan({"bmc-n3"}));
    condemn(cluster.told);
    cluster.accept(begin(cluster.told, 0, {id(1)}));
    cluster.accept(cluster.contradicted());
    cluster.accept(DevicesConfirmed{id(3), "alice"});
    CHECK(says_on(cluster) == "being-fenced");
    cluster.accept(answer(cluster.told, 0, id(1)));
    check_silence(cluster.told);
    CHECK(cluster.owned());
}

TEST_CASE("contradictions: none below level 4, or about earlier settings") {
    ProofCluster old(plan({"bmc-n3"}), 3);
    CHECK(old.tell(old.contradicted()) == "old-level");
    ProofCluster cluster(plan({"bmc-n3"}));
    const DevicesContradicted late = cluster.contradicted();
    cluster.accept(FenceDeviceSet{bmc(3, {id(1)})});
    CHECK(cluster.tell(late) == "no-device");
}

TEST_CASE("contradictions: an `on` counts after a change of the address, not of the login") {
    // Level 4 compares devices in another way.
    for (const Level level : {Level{4}, supported_level}) {
        ProofCluster cluster(plan({"bmc-n3"}), level);
        cluster.accept(cluster.contradicted());
        const ContradictionEnded early{id(3), "bmc-n3", cluster.told.state.index};
        FenceDevice device = bmc(3);
        device.timeout = 20s;
        device.options.insert(device.options.begin(), FenceOption{"cipher", "3"});
        device.secrets = "other";
        cluster.accept(FenceDeviceSet{device});
        CHECK(says_on(cluster) == "contradicted");
        device.options = {{"ip", "192.0.2.113"}};
        cluster.accept(FenceDeviceSet{device});
        CHECK(cluster.tell(early) == "contradicted");
        CHECK(says_on(cluster) == "accepted");
    }
}

TEST_CASE("contradictions: another name is no repair") {
    FenceDevice device = bmc(3);
    device.name = "ipmi-n3";
    FenceDevice first_try = device;
    SUBCASE("at once") {}
    SUBCASE("after a mistyped address") { first_try.options = {{"ip", "192.0.2.113"}}; }
    // Level 4 remembers no contradiction of a dropped device.
    for (const Level level : {Level{4}, supported_level}) {
        ProofCluster cluster(plan({"bmc-n3"}), level);
        cluster.accept(cluster.contradicted());
        if (first_try != device) cluster.accept(FenceDeviceSet{first_try});
        cluster.accept(FenceDeviceSet{device});
        cluster.accept(FencePlanSet{id(3), plan({"ipmi-n3"})});
        cluster.accept(FenceDeviceDropped{"bmc-n3"});
        CHECK(cluster.tell(wish()) == "contradicted");
    }
}

TEST_CASE("contradictions: an identity counts only if the boards differ") {
    ProofCluster cluster(plan({"bmc-n3"}));
    CHECK(cluster.tell(cluster.contradicted(Evidence::other_identity, 2)) == "already");
    cluster.identify(3, 3);
    CHECK(cluster.tell(cluster.contradicted(Evidence::other_identity, 0)) == "already");
    cluster.accept(cluster.contradicted(Evidence::other_identity, 2));
    CHECK(says_on(cluster, 3) == "contradicted");
    cluster.identify(2, 3);
    CHECK(says_on(cluster, 3) == "contradicted");
    cluster.identify(2, 2);
    CHECK(says_on(cluster, 3) == "accepted");
}

TEST_CASE("contradictions: a person accepts one other identity") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.identify(3, 3);
    cluster.accept(cluster.contradicted(Evidence::other_identity, 7));
    cluster.accept(DevicesConfirmed{id(3), "alice"});
    CHECK(says_on(cluster, 7) == "accepted");
    CHECK(cluster.tell(cluster.contradicted(Evidence::other_identity, 7)) == "already");
    cluster.accept(cluster.contradicted(Evidence::other_identity, 8));
}

TEST_CASE("contradictions: nobody can vouch for the BMC of another member") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.identify(2, 2);
    cluster.identify(3, 3);
    cluster.accept(cluster.contradicted(Evidence::other_identity, 2));
    cluster.accept(DevicesConfirmed{id(3), "alice"});
    CHECK(says_on(cluster) == "contradicted");
    CHECK(says_on(cluster, 2) == "contradicted");
    CHECK(says_on(cluster, 3) == "accepted");
}

TEST_CASE("contradictions: a false fence loses its receipt, and names the VMs") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.identify(2, 2);
    cluster.identify(3, 3);
    const DevicesContradicted found = cluster.contradicted(Evidence::false_fence);
    CHECK(cluster.tell(found) == "already");
    cluster.fail_over(0);
    CHECK(sentence(entry(found), cluster.told.state).ends_with("vm1, which may have run twice"));
    cluster.accept(found);
    CHECK(condemnation(cluster.told).receipt == Receipt::none);
    AgreedMember drained = cluster.target();
    drained.maintenance = Maintenance::on;
    CHECK_FALSE(is_exempt_from_fencing(cluster.told.state, drained));
    CHECK(says_on(cluster, 3) == "contradicted");
    CHECK(cluster.tell(Acquitted{id(3), condemnation(cluster.told).index}) == "being-fenced");
    cluster.accept(NoVmsDeclared{id(3), condemnation(cluster.told).index});
    cluster.accept(Acquitted{id(3), condemnation(cluster.told).index});
}

}  // namespace inquest::test::contradictions_test
