// A fence device as a witness: when it is asked, and when its "off" counts.
#include "heartbeat/agreement/power_monitor.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::power_monitor_test {
namespace {

using agreement::Power;

/// One member watches n3, which owns a VM.
struct Watching {
    explicit Watching(const char* level = "bmc-n3", int self = 1) : monitor(id(self)) {
        cluster.accept(FencePlanSet{id(3), plan({level})});
        cluster.accept(guarded(1));
        cluster.accept(given(1, 3));
        for (const int member : {1, 2, 3}) reachability.heard.push_back(id(member));
    }
    void miss() {
        reachability = {};
        for (const int member : {1, 2}) reachability.heard.push_back(id(member));
        reachability.missed.push_back(id(3));
    }
    std::size_t questions(Duration later = 0s) {
        clock += later;
        return monitor.due(state(), reachability, at(clock)).size();
    }
    void answer(Power power, const char* device = "bmc-n3") {
        if (const auto seen = monitor.take({device, id(3), power}, state(), reachability))
            monitor.take(*seen, state(), at(clock));
    }
    bool is_off(Duration since = 0s) const {
        return monitor.fence_level_reporting_off(state(), *state().member(id(3)), at(since))
            .has_value();
    }
    /// Commits what the witness reports, and returns how many entries that took.
    std::size_t record(Duration later = 0s) {
        clock += later;
        const auto reports = monitor.unrecorded(state(), reachability, at(clock));
        for (const PowerReported& seen : reports) cluster.accept(seen);
        return reports.size();
    }
    const std::vector<std::string>& reported_on() const {
        return state().member(id(3))->reported_on;
    }
    const ClusterState& state() const { return cluster.told.state; }

    VmsTold cluster;
    Reachability reachability;
    agreement::PowerMonitor monitor;
    Duration clock = 100s;
};

TEST_CASE("power witness: a level that waits for no watchdog goes before one that lacks it") {
    Watching n1;
    n1.cluster.accept(FencePlanSet{id(3), plan({"bmc-n3+self", "bmc-n3"})});
    n1.cluster.told.state.member(id(3))->self_fencing.reset();
    REQUIRE_FALSE(can_self_fence(*n1.state().member(id(3))));
    n1.answer(Power::on);
    n1.miss();
    n1.answer(Power::off);
    CHECK(n1.monitor.fence_level_reporting_off(n1.state(), *n1.state().member(id(3)), at(0s)) == 1);
}

TEST_CASE("power witness: a missed node's device is asked once a second, until it says off") {
    Watching n1;
    CHECK(n1.questions() == 1);
    n1.answer(Power::on);
    CHECK(n1.questions(1h) == 0);
    n1.miss();
    CHECK(n1.questions() == 1);
    for (const Power power : {Power::on, Power::unknown}) {
        n1.answer(power);
        CHECK_FALSE(n1.is_off());
        CHECK(n1.questions(999ms) == 0);
        CHECK(n1.questions(1ms) == 1);
    }
    CHECK_MESSAGE(n1.questions(5s) == 0, "one question at a time");
    n1.answer(Power::off);
    CHECK(n1.is_off(n1.clock));
    CHECK_FALSE_MESSAGE(n1.is_off(n1.clock + 1ms), "a later beat voids the answer");
}

TEST_CASE("power witness: off counts only from a device that has said on") {
    Watching n1;
    SUBCASE("the device says off of a node that is heard") { n1.answer(Power::off); }
    SUBCASE("the device has never answered") { n1.answer(Power::unknown); }
    SUBCASE("the device got another address") {
        n1.answer(Power::on);
        FenceDevice other = bmc(3);
        other.options = {{"ip", "192.0.2.200"}};
        n1.cluster.accept(FenceDeviceSet{other});
    }
    n1.miss();
    CHECK(n1.questions() == 0);
    n1.answer(Power::off);
    CHECK_FALSE(n1.is_off());
}

TEST_CASE("power witness: a node's on is known before its first VM, also after a failed question") {
    Watching n1;
    n1.cluster.accept(released(1, 3));
    CHECK(n1.questions() == 1);
    n1.answer(Power::unknown);
    CHECK(n1.questions(1s) == 1);
    n1.answer(Power::unknown);
    CHECK(n1.questions(1s) == 0);
    CHECK(n1.questions(1s) == 1);
}

/// The ledger has the "on" of n3's BMC, and the daemon has restarted since.
struct Recorded : Watching {
    Recorded() {
        answer(Power::on);
        REQUIRE(record() == 1);
        REQUIRE(record(1h) == 0);
        monitor = agreement::PowerMonitor(id(1));
    }
};

TEST_CASE("power witness: the ledger keeps an on through a restart") {
    Recorded n1;
    CHECK(n1.questions() == 0);
    CHECK(n1.cluster.tell(PowerReported{id(3), Incarnation(4), bmc(3), true}) == "already");
    n1.miss();
    CHECK(n1.questions() == 1);
    n1.answer(Power::off);
    CHECK(n1.is_off());
}

TEST_CASE("power witness: what voids the ledger's on") {
    Recorded n1;
    const PowerReported late{id(3), Incarnation(4), bmc(3), true};
    SUBCASE("a new boot") {
        n1.cluster.accept(IncarnationBegun{id(3), Incarnation(5), 0xb007});
        CHECK(n1.cluster.tell(late) == "old-incarnation");
    }
    SUBCASE("a changed device") {
        n1.cluster.accept(FenceDeviceSet{bmc(3, {id(1)})});
        CHECK(n1.cluster.tell(late) == "no-device");
    }
    SUBCASE("a plan without the device") {
        n1.cluster.accept(FencePlanSet{id(3), plan({"pdu-a"})});
        CHECK(n1.cluster.tell(late) == "no-device");
    }
    SUBCASE("an off while the node goes on being heard") {
        n1.answer(Power::off);
        CHECK(n1.record() == 0);
        CHECK(n1.record(5s) == 1);
    }
    CHECK(n1.reported_on().empty());
}

TEST_CASE("power witness: an off just before the node is missed voids nothing") {
    Recorded n1;
    n1.answer(Power::off);
    CHECK(n1.record() == 0);
    n1.miss();
    CHECK(n1.record(5s) == 0);
    n1.answer(Power::off);
    CHECK(n1.is_off());
}

TEST_CASE("power witness: both power supplies must be off") {
    Watching n1("pdu-a+pdu-b");
    for (const char* pdu : {"pdu-a", "pdu-b"}) n1.answer(Power::on, pdu);
    n1.miss();
    n1.answer(Power::off, "pdu-a");
    CHECK_FALSE(n1.is_off());
    n1.answer(Power::off, "pdu-b");
    CHECK(n1.is_off());
}

TEST_CASE(
    "power witness: the next member stands in a second later, and no storage device is asked") {
    Watching n2("bmc-n3", 2);
    n2.answer(Power::on);
    n2.miss();
    CHECK(n2.questions() == 0);
    CHECK(n2.questions(1s) == 1);
    CHECK(Watching("san").questions() == 0);
}

}  // namespace
}  // namespace inquest::test::power_monitor_test
