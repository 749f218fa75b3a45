// Orders that a device may still carry out: a node's own "on", and an abandoned "off".
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::open_orders_test {
namespace {

/// Member 3 owns vm1, which `san` covers, and vm2, which it does not.
struct Cuttable : VmsTold {
    explicit Cuttable(Level level = supported_level) : VmsTold(3, level) {
        FenceDevice san = *told.state.device("san");
        san.covers = {"nfs:san"};
        told.accept(FenceDeviceSet{san});
        told.accept(FencePlanSet{id(3), plan({"san", "bmc-n3"})});
        VmSettings settings = vm_settings();
        settings.disks = {{1, digest_of("nfs:san")}};
        accept(guarded(1, settings));
        accept(guarded(2));
        accept(given(1, 3));
        accept(given(2, 3));
    }
    UnfencingBegun unfencing() const { return {id(3), Incarnation(4), "san", told.state.index}; }
    void cut() {
        told.accept(begin(told, 0, {id(1)}));
        told.accept(answer(told, 0, id(1)));
    }
    void fail_bmc() {
        told.accept(begin(told, 1, {id(2)}));
        told.accept(answer(told, 0, id(2), FenceStatus::failed));
    }
    Acquitted acquittal(Duration waited = {}) const {
        return {id(3), condemnation(told).index, waited};
    }
};

}  // namespace

TEST_CASE("open orders: who may unfence itself") {
    Cuttable cluster;
    const UnfencingBegun early = cluster.unfencing();
    CHECK(cluster.tell(UnfencingBegun{id(3), Incarnation(3), "san", 99}) == "old-incarnation");
    CHECK(cluster.tell(UnfencingBegun{id(3), Incarnation(4), "pdu-a", 99}) == "no-device");
    CHECK(word(cluster.told.tell(entry(early))) == "malformed");
    condemn(cluster.told);
    CHECK(cluster.tell(cluster.unfencing()) == "condemned");
    cluster.cut();
    cluster.fail_bmc();
    cluster.accept(cluster.acquittal());
    CHECK(cluster.tell(early) == "loss-not-applied");
    CHECK(cluster.tell(cluster.unfencing()) == "accepted");
    CHECK(Cuttable(2).tell(early) == "old-level");
}

TEST_CASE("open orders: a cut that races an unfencing frees no VM") {
    Cuttable cluster;
    cluster.accept(cluster.unfencing());
    const std::uint64_t begun = cluster.told.state.index;
    condemn(cluster.told);
    cluster.told.accept(begin(cluster.told, 0, {id(1)}));
    CHECK(cluster.tell(OrderEnded{id(3), begun, 67s}) == "too-soon");
    CHECK(word(cluster.told.tell(entry(OrderEnded{id(3), begun}))) == "malformed");
    SUBCASE("the node reports its end") { cluster.accept(OrderEnded{id(3), begun}); }
    SUBCASE("it must have ended") { cluster.accept(OrderEnded{id(3), begun, 68s}); }
    cluster.told.accept(answer(cluster.told, 0, id(1)));
    CHECK(cluster.owned(1));
    cluster.cut();
    CHECK_FALSE(cluster.owned(1));
}

TEST_CASE("open orders: an acquittal waits for an order that was abandoned, but not at level 2") {
    for (const Level level : {Level{2}, supported_level}) {
        Cuttable cluster(level);
        condemn(cluster.told);
        cluster.told.accept(begin(cluster.told, 1, {id(1)}));
        cluster.fail_bmc();
        if (level > 2) CHECK(cluster.tell(cluster.acquittal(67s)) == "too-soon");
        CHECK(cluster.tell(cluster.acquittal(level > 2 ? 68s : 0s)) == "accepted");
    }
}

TEST_CASE("open orders: a receipt abandons an order that has no answer") {
    Cuttable cluster;
    condemn(cluster.told);
    const std::uint64_t index = condemnation(cluster.told).index;
    cluster.told.accept(begin(cluster.told, 1, {id(1)}));
    CHECK(cluster.tell(cluster.acquittal(1h)) == "being-fenced");
    SUBCASE("the node's own") { cluster.accept(NoVmsDeclared{id(3), index}); }
    SUBCASE("a person's word") { cluster.accept(ConfirmedOff{id(3), index, "alice"}); }
    CHECK(cluster.tell(cluster.acquittal(67s)) == "too-soon");
    CHECK(cluster.tell(cluster.acquittal(68s)) == "accepted");
}

TEST_CASE("open orders: the success of a retry does not close the order before it") {
    Cuttable cluster;
    cluster.accept(cluster.unfencing());
    cluster.accept(cluster.unfencing());
    const std::uint64_t retry = cluster.told.state.index;
    CHECK(cluster.tell(OrderEnded{id(3), retry}) == "too-soon");
    CHECK(cluster.tell(OrderEnded{id(3), retry, 68s}) == "accepted");
}

TEST_CASE("open orders: a new boot gets no VM while an earlier \"off\" may land") {
    Cuttable cluster;
    condemn(cluster.told);
    cluster.told.accept(begin(cluster.told, 1, {id(1)}));
    SUBCASE("the device has not answered") {}
    SUBCASE("the attempt was replaced") { cluster.fail_bmc(); }
    cluster.accept(IncarnationBegun{id(3), Incarnation(5), 0xb007});
    const std::uint64_t boot = cluster.told.state.index;
    const UnfencingBegun unfencing{id(3), Incarnation(5), "san", boot};
    CHECK(cluster.tell(VmTargetSet{uuid(2), TargetRole::running, id(3)}) == "being-fenced");
    CHECK(cluster.tell(unfencing) == "being-fenced");
    CHECK(cluster.tell(OrderEnded{id(3), boot, 67s}) == "too-soon");
    cluster.accept(OrderEnded{id(3), boot, 68s});
    CHECK(cluster.tell(unfencing) == "accepted");
}

}  // namespace inquest::test::open_orders_test
