// Fence devices between the members: who is chosen, when an order leaves, and what a coordinator's
// death, a restart and a cut make of it.
#include "tests/unit/agreement/armed.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::test::fencing_test {
namespace {

using namespace agreement;
using Stage = KnownCondemnation::Stage;

/// Armed; each member owns a VM, and has a BMC that any other one may ask.
class FencedWorld : public ArmedWorld {
 public:
    explicit FencedWorld(int count = 3) : ArmedWorld(count) {
        for (int number = 1; number <= count; ++number) {
            const std::string level = "bmc-n" + std::to_string(number);
            accept(FenceDeviceSet{bmc(number)});
            accept(FencePlanSet{id(number), plan({level.c_str(), "self"})});
            give_a_vm(number);
        }
    }

    void give_a_vm(int number) {
        const Watchdog card{WatchdogKind::hardware, Trusted::yes, 10s};
        const SelfFencingSet terms{id(number), Incarnation(1), state(number).timing_index, card};
        REQUIRE(fate(ask(id(number), terms)) == "accepted");
        while (state(coordinator().value).vms.vm(uuid(number)) == nullptr)
            std::visit([this](const auto& said) { accept(said); },
                       next_to_guard(state(coordinator().value).vms, guarded(number)));
        accept(VmTargetSet{uuid(number), TargetRole::running});
        accept(given(number, number, 1, 1));
    }

    void accept(ClusterEntry::Body body) {
        REQUIRE(fate(ask(coordinator(), std::move(body))) == "accepted");
    }

    /// The coordinator's core says so at each wake.
    void keep_moving(const std::vector<MemberId>& lost, Duration length) {
        run_until(length, [&] {
            if (coordinator() != no_member_id) move(coordinator(), missed(lost));
            for (const MemberId each : running()) {
                if (member(each.value).needs_barrier()) ask(each, NoChange{}, 100ms);
            }
            return false;
        });
    }

    std::vector<FenceRequest> orders() const {
        std::vector<FenceRequest> all;
        for (int number = 1; number <= 9 && knows(id(number)); ++number) {
            const auto& own = heard(number).orders;
            all.insert(all.end(), own.begin(), own.end());
        }
        return all;
    }

    Receipt receipt(MemberId of) const {
        const auto& stands = state(coordinator().value).member(of)->condemnation;
        return stands ? stands->receipt : Receipt::none;
    }

    /// The coordinator hears all members but that one, until it has checked a power-off.
    void find_silent(MemberId off) {
        Reachability reachability;
        for (const MemberId each : running()) {
            if (each != off) reachability.heard_by_any.push_back(each);
        }
        hear(coordinator(), reachability);
        run(1s);
    }

    /// Tells the others what its devices have answered, as a daemon does.
    void tell(MemberId from) {
        if (const auto owed = member(from.value).unrecorded_result()) {
            ClusterEntry::Body body = *owed;
            fate(ask(from, std::move(body)));
        }
    }
};

}  // namespace

TEST_CASE("agreement: a condemned node is switched off by one order, and a receipt says so") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.orders().size() == 1);
    const FenceRequest order = world.orders().front();
    CHECK(world.heard(leader.value).orders.size() == 1);
    CHECK(order.target == lost);
    CHECK(order.node == "n" + std::to_string(lost.value));
    CHECK(order.device.name == "bmc-" + order.node);
    CHECK_FALSE(order.check_first);
    world.reply(leader, {order.id, FenceStatus::done, ""});
    world.tell(leader);
    CHECK(word(world.receipt(lost)) == "none");
    world.find_silent(lost);
    CHECK(word(world.receipt(lost)) == "power_off");
    world.keep_moving({lost}, 2min);
    CHECK_MESSAGE(world.orders().size() == 1, "nothing is asked twice");
    CHECK_FALSE(world.member(leader.value).unrecorded_result().has_value());
    CHECK(world.soon_told(lost, Stage::fenced));
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a person's fence does not wait for a bus that is slow to load a key") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId target = world.follower();
    for (const MemberId member : world.running()) world.stall_bus_keys(member, member != leader);
    REQUIRE(world.fate(world.ask(leader, KeyAdded{key(2)})) == "accepted");
    const Condemned wish{.member = target, .incarnation = Incarnation(1), .user = "alice"};
    CHECK(world.fate(world.ask(leader, wish)) == "accepted");
    CHECK(world.state(leader.value).key_waiting == KeyNumber{2});
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: whom a person wants off is not acquitted for being heard") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId other = world.follower();
    const Condemned wish{.member = other, .incarnation = Incarnation(1), .user = "alice"};
    REQUIRE(world.fate(world.ask(leader, wish)) == "accepted");
    const auto go_on = [&](Duration length) {
        world.run_until(length, [&] {
            Proposals proposals = world.missed({});
            const auto& stands = world.state(leader.value).member(other)->condemnation;
            if (stands) proposals.acquit.push_back({other, stands->index});
            world.move(leader, proposals);
            return false;
        });
    };
    go_on(1s);
    REQUIRE(world.orders().size() == 1);
    CHECK(world.orders().front().target == other);
    const FenceRequestId order = world.orders().front().id;
    SUBCASE("and is off when a device has done it") {
        world.reply(leader, {order, FenceStatus::done, ""});
        world.tell(leader);
        go_on(1s);
        world.find_silent(other);
        CHECK(word(world.receipt(other)) == "power_off");
    }
    SUBCASE("but goes on as a member when nothing could do it") {
        world.reply(leader, {order, FenceStatus::failed, "no route"});
        world.tell(leader);
        go_on(1s);
        CHECK_FALSE(world.state(leader.value).member(other)->condemnation.has_value());
        go_on(1min);
        CHECK(world.orders().size() == 1);
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: nobody is switched off whom the others need to agree on anything") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const std::vector<MemberId> others = world.followers();
    world.crash(others[0]);
    world.run(10s);
    const Condemned wish{.member = others[1], .incarnation = Incarnation(1), .user = "alice"};
    CHECK(world.fate(world.ask(leader, wish)) != "accepted");
    CHECK(world.orders().empty());
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: no device is asked before its attempt is committed") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.move(leader, world.missed({lost}));
    REQUIRE(world.soon_told(lost, Stage::committed));
    world.isolate(leader);
    world.move(leader, world.missed({lost}));
    world.run(150ms);
    CHECK(world.orders().empty());
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a coordinator that dies over it is followed by one that looks first") {
    FencedWorld world(5);
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.orders().size() == 1);
    world.crash(leader);
    REQUIRE(world.run_until(10s, [&] { return world.coordinator() != no_member_id; }));
    world.keep_moving({lost}, 3s);
    const std::vector<FenceRequest> all = world.orders();
    REQUIRE(all.size() == 2);
    CHECK(all[0].id != all[1].id);
    CHECK(std::count_if(all.begin(), all.end(),
                        [](const FenceRequest& order) { return order.check_first; }) == 1);
    SUBCASE("the answer of the first counts for nothing any more") {
        world.start(leader);
        world.run(3s);
        CHECK(word(world.receipt(lost)) == "none");
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a restart asks again, and looks first") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.heard(leader.value).orders.size() == 1);
    world.crash(leader);
    world.start(leader);
    REQUIRE(world.run_until(20s, [&] {
        if (world.member(leader.value).needs_barrier()) world.ask(leader, NoChange{}, 100ms);
        return world.heard(leader.value).orders.size() == 2;
    }));
    CHECK(world.heard(leader.value).orders[1].check_first);
    CHECK(world.heard(leader.value).orders[1].id == world.heard(leader.value).orders[0].id);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: an old order waits for the report of the boot that restores the quorum") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.heard(leader.value).orders.size() == 1);
    for (const MemberId each : world.running()) world.crash(each);
    world.start(leader);
    world.run(1min);
    world.start(lost);
    REQUIRE(world.run_until(10s, [&] { return world.coordinator() != no_member_id; }));
    world.keep_moving({}, self_report_grace - 1s);
    CHECK(world.orders().size() == 1);
    SUBCASE("and is void after that report") {
        world.accept(IncarnationBegun{lost, Incarnation(2), 2});
        world.keep_moving({}, 10s);
        CHECK(world.orders().size() == 1);
    }
    SUBCASE("and is given if none comes") {
        world.keep_moving({}, 1500ms);
        CHECK(world.orders().size() == 2);
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a member with a full disk is the last to run a device") {
    FencedWorld world(5);
    const std::vector<MemberId> others = world.followers();
    const MemberId frozen = others[0];
    const MemberId well = others[1];
    const MemberId lost = others[2];
    world.accept(FenceDeviceSet{bmc(lost.value, {frozen, well})});
    world.tell_space(frozen, AgreementWorld::Space::low);
    world.run(5s);
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    CHECK(world.heard(well.value).orders.size() == 1);
    CHECK(world.condemnation(lost).attempts == 1);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: the plan begins again after a last level whose reset cannot count") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    FenceDevice san{.name = "san", .agent = "fence_apc"};
    san.options = {{"ip", "192.0.2.51"}};
    san.plugs = {{lost, "7"}};
    san.proves = FenceProof::storage;
    san.covers = {"nfs:san"};
    world.accept(FenceDeviceSet{san});
    const std::string own = bmc(lost.value).name;
    world.accept(FencePlanSet{lost, plan({own.c_str(), "san+self"})});
    const Watchdog softdog{WatchdogKind::software, Trusted::no, 10s};
    const SelfFencingSet terms{lost, Incarnation(1), world.state(leader.value).timing_index,
                               softdog};
    REQUIRE(world.fate(world.ask(lost, terms)) == "accepted");
    world.crash(lost);
    const auto answer = [&](FenceStatus result) {
        const MemberId by = world.condemnation(lost).attempt->tasks[0].by;
        world.reply(by, {world.heard(by.value).orders.back().id, result, ""});
        world.tell(by);
    };
    for (const FenceStatus result : {FenceStatus::failed, FenceStatus::done}) {
        world.keep_moving({lost}, 3s);
        answer(result);
    }
    world.keep_moving({lost}, fence_pause_first - 2s);
    CHECK(world.condemnation(lost).attempts == 2);
    world.keep_moving({lost}, 4s);
    REQUIRE(world.condemnation(lost).attempts == 3);
    CHECK(world.condemnation(lost).attempt->fence_level == 0);
    answer(FenceStatus::failed);
    world.move(leader, world.heard_again(lost));
    CHECK_MESSAGE(world.soon_told(lost, std::nullopt), "a node that is heard again is acquitted");
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: an order is taken back when nobody waits for it any more") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.orders().size() == 1);
    REQUIRE(world.fate(world.ask(leader, ConfirmedOff{lost, world.condemnation(lost).index,
                                                      "alice"})) == "accepted");
    world.run(1s);
    const auto& dropped = world.heard(leader.value).dropped;
    REQUIRE(dropped.size() == 1);
    CHECK(dropped.front() == world.orders().front().id);
    world.reply(leader, {world.orders().front().id, FenceStatus::failed, "too late"});
    CHECK_FALSE(world.member(leader.value).unrecorded_result().has_value());
    // The word is taken back: the same attempt goes on, and the device may have acted meanwhile.
    REQUIRE(world.fate(world.ask(leader, ConfirmationRevoked{lost, world.condemnation(lost).index,
                                                             "alice"})) == "accepted");
    world.run(1s);
    const auto& orders = world.heard(leader.value).orders;
    REQUIRE(orders.size() == 2);
    CHECK(orders[1].id == orders[0].id);
    CHECK(orders[1].check_first);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: another member asks where the coordinator may not, and tells of it") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.followers()[0];
    const MemberId other = world.followers()[1];
    world.accept(FenceDeviceSet{bmc(lost.value, {other})});
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    CHECK(world.heard(leader.value).orders.empty());
    REQUIRE(world.heard(other.value).orders.size() == 1);
    world.reply(other, {world.heard(other.value).orders[0].id, FenceStatus::done, ""});
    world.tell(other);
    world.find_silent(lost);
    CHECK(word(world.receipt(lost)) == "power_off");
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a device that fails is followed by a pause, and asked again") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.keep_moving({lost}, 3s);
    REQUIRE(world.orders().size() == 1);
    world.reply(leader, {world.orders()[0].id, FenceStatus::failed, "no route"});
    world.tell(leader);
    world.keep_moving({lost}, 8s);
    CHECK(world.orders().size() == 1);
    world.keep_moving({lost}, 6s);
    CHECK(world.orders().size() == 2);
    CHECK(world.condemnation(lost).attempts == 2);
    CHECK(word(world.receipt(lost)) == "none");
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a node that is heard after a cut gets time to apply its losses") {
    FencedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    FenceDevice pdu{.name = "pdu", .agent = "fence_apc"};
    pdu.options = {{"ip", "192.0.2.50"}};
    pdu.plugs = {{lost, "7"}};
    FenceDevice san = pdu;
    san.name = "san";
    san.options = {{"ip", "192.0.2.51"}};
    san.proves = FenceProof::storage;
    san.covers = {"nfs:san"};
    world.accept(FenceDeviceSet{pdu});
    world.accept(FenceDeviceSet{san});
    const std::string own = bmc(lost.value).name;
    world.accept(FencePlanSet{lost, plan({"san", own.c_str(), "pdu"})});
    world.crash(lost);
    for (const FenceStatus result : {FenceStatus::done, FenceStatus::failed}) {
        world.keep_moving({lost}, 3s);
        const MemberId by = world.condemnation(lost).attempt->tasks[0].by;
        world.reply(by, {world.heard(by.value).orders.back().id, result, ""});
        world.tell(by);
    }
    REQUIRE(world.orders().size() == 2);
    REQUIRE_FALSE(world.condemnation(lost).fenced_storages.empty());
    Proposals heard = world.missed({lost});
    heard.condemn.clear();
    heard.acquit = world.heard_again(lost).acquit;
    const auto hear = [&](Duration length) {
        world.run_until(length, [&] {
            world.move(leader, heard);
            return false;
        });
    };
    hear(4s);
    CHECK(world.condemnation(lost).attempts == 2);
    hear(2s);
    CHECK(world.condemnation(lost).attempts == 3);
    CHECK(world.fault() == "");
}

TEST_CASE(
    "agreement: who is missed together with another is held, who is proven off is not missed") {
    FencedWorld world(5);
    const MemberId leader = world.coordinator();
    const std::vector<MemberId> others = world.followers();
    world.crash(others[0]);
    world.keep_moving({others[0]}, 3s);
    REQUIRE(world.orders().size() == 1);
    world.crash(others[1]);
    SUBCASE("while nothing is proven of the first") {
        world.keep_moving({others[0], others[1]}, 3s);
        CHECK(world.condemnation(others[1]).hold == Hold::too_many);
    }
    SUBCASE("when it is, the fence rate limit holds the second until its window is over") {
        world.reply(leader, {world.orders()[0].id, FenceStatus::done, ""});
        world.tell(leader);
        world.find_silent(others[0]);
        world.keep_moving({others[0], others[1]}, 3s);
        CHECK(world.condemnation(others[1]).hold == Hold::storm);
        CHECK(world.orders().size() == 1);
        world.keep_moving({others[0], others[1]}, 5min);
        CHECK(world.condemnation(others[1]).hold == Hold::none);
        CHECK(world.orders().size() == 2);
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: nodes of one fate are held, however many may be switched off") {
    FencedWorld world(5);
    const std::vector<MemberId> others = world.followers();
    world.accept(FenceRateLimitSet{{.limit = 4, .window = 5min}});
    for (const MemberId member : {others[0], others[1]}) {
        FenceTopology shared = plan({("bmc-n" + std::to_string(member.value)).c_str()});
        shared.fate = "rack-1";
        world.accept(FencePlanSet{member, shared});
    }
    world.crash(others[0]);
    world.crash(others[1]);
    world.keep_moving({others[0], others[1]}, 3s);
    CHECK(world.condemnation(others[0]).hold == Hold::same_fate);
    CHECK(world.condemnation(others[1]).hold == Hold::same_fate);
    CHECK(world.orders().empty());
    CHECK(world.fault() == "");
}

}  // namespace inquest::test::fencing_test
