// A disarmed cluster: nodes stop enforcing their leases, and released VMs still get an owner.
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::enforcement_test {
namespace {

/// Member 3 owns vm1, which `san` covers.
struct Disarmed : VmsTold {
    explicit Disarmed(Level level = supported_level) : VmsTold(3, level) {
        FenceDevice san = *told.state.device("san");
        san.covers = {"nfs:san"};
        told.accept(FenceDeviceSet{san});
        told.accept(FencePlanSet{id(3), plan({"san", "bmc-n3", "self"})});
        VmSettings settings = vm_settings();
        settings.disks = {{1, digest_of("nfs:san")}};
        accept(guarded(1, settings));
        accept(given(1, 3));
        told.accept(ArmedSet{Armed::no});
    }
    EnforcementSet report(Enforcement enforcement, int member = 3, std::uint32_t boot = 4) const {
        return {id(member), Incarnation(boot), told.state.armed_index, enforcement};
    }
    Enforcement enforcement() const { return told.state.member(id(3))->enforcement; }
    void arm_without_it() {
        accept(report(Enforcement::off));
        told.accept(ArmedSet{Armed::yes});
        condemn(told);
    }
};

}  // namespace

TEST_CASE("enforcement: an entry counts only for the arm or disarm that it names") {
    Disarmed cluster;
    const EnforcementSet waiver = cluster.report(Enforcement::unknown);
    CHECK(word(cluster.told.tell(entry(waiver))) == "malformed");
    CHECK(cluster.tell(cluster.report(Enforcement::on)) == "malformed");
    CHECK(cluster.tell(cluster.report(Enforcement::unknown, 3, 3)) == "old-incarnation");
    cluster.accept(waiver);
    cluster.accept(cluster.report(Enforcement::off));
    CHECK(cluster.tell(waiver) == "already");
    cluster.accept(ArmedSet{Armed::yes});
    CHECK(cluster.enforcement() == Enforcement::unknown);
    const EnforcementSet late = cluster.report(Enforcement::on);
    cluster.accept(ArmedSet{Armed::no});
    cluster.accept(ArmedSet{Armed::yes});
    CHECK(cluster.tell(late) == "old-arming");
    cluster.accept(cluster.report(Enforcement::on));
    CHECK(Disarmed(2).tell(waiver) == "old-level");
}

TEST_CASE("enforcement: without it neither the watchdog nor a cut frees a VM") {
    Disarmed cluster;
    cluster.arm_without_it();
    CHECK(cluster.tell(cluster.report(Enforcement::on)) == "condemned");
    const std::uint64_t index = condemnation(cluster.told).index;
    CHECK(cluster.tell(SelfFenceElapsed{id(3), index, 1h}) == "no-terms");
    FenceExecutors hands;
    hands.push_back(id(1));
    const auto next =
        next_fence(cluster.told.state, *cluster.told.state.member(id(3)), {hands}, {});
    CHECK((next && next->fence_level == 1));
    cluster.accept(begin(cluster.told, 0, {id(1)}));
    cluster.accept(answer(cluster.told, 0, id(1)));
    CHECK(cluster.owned());
    cluster.accept(begin(cluster.told, 1, {id(1)}));
    cluster.accept(answer(cluster.told, 0, id(1)));
    check_silence(cluster.told);
    CHECK_FALSE(cluster.owned());
}

TEST_CASE("enforcement: a disarmed cluster places a released VM, and recovers none") {
    Disarmed cluster;
    cluster.accept(released(1, 3));
    cluster.accept(IncarnationBegun{id(2), Incarnation(5), 50U});
    CHECK(cluster.tell(given(1, 2, 2, 5)) == "no-terms");
    cluster.accept(cluster.report(Enforcement::unknown, 2, 5));
    cluster.accept(given(1, 2, 2, 5));
    cluster.accept(IncarnationBegun{id(2), Incarnation(6), 60U});
    CHECK(cluster.told.state.member(id(2))->enforcement == Enforcement::on);
    CHECK(cluster.tell(given(1, 1, 3)) == "not-armed");
}

TEST_CASE("level 2: a disarmed cluster places no VM") {
    Disarmed older(2);
    older.accept(released(1, 3));
    CHECK(older.tell(given(1, 1, 2)) == "not-armed");
}

}  // namespace inquest::test::enforcement_test
