// Whom a member's bus reaches while members come and go, and what a node owes when it begins.
#include "heartbeat/agreement/bus_peers.hpp"

#include "heartbeat/agreement/self_reports.hpp"
#include "tests/unit/agreement/world.hpp"
#include "tests/unit/ledger/one.hpp"

#include <doctest/doctest.h>

namespace inquest::test::bus_peers_test {

using namespace agreement;
using ledger::Index;

TEST_CASE("company: a removed member is reached until its removal is over, and a while longer") {
    LedgerOne one;
    one.lead();
    one.receive(2, 1, ledger::AppendAccepted{Index(1)});
    one.step(ledger::ProposeChange{1, {ledger::Change::Kind::remove, member(3)}, {}});
    BusPeers bus_peers;
    bus_peers.update_from({member(1), member(2), member(3)}, at(0s));
    bus_peers.update_from({member(1), member(2)}, at(1s));
    CHECK(bus_peers.has(member(3)));
    CHECK_FALSE(bus_peers.expire(one.ledger, at(60s)));
    CHECK_MESSAGE(bus_peers.has(member(3)),
                  "its vote may settle its removal, however long that takes");

    for (int entry = 2; entry <= 4; ++entry) {
        one.persisted();
        for (const int voter : {2, 3}) {
            const auto through = Index(static_cast<std::uint64_t>(entry));
            one.receive(voter, 1, ledger::AppendAccepted{through});
        }
    }
    REQUIRE_FALSE(one.ledger.takes_part(member(3)));
    CHECK_FALSE(bus_peers.expire(one.ledger, at(69s)));
    CHECK_MESSAGE(bus_peers.has(member(3)), "the word that it was removed may still be on its way");
    CHECK(bus_peers.expire(one.ledger, at(70s)));
    CHECK_FALSE(bus_peers.has(member(3)));
    CHECK(bus_peers.has(member(2)));
}

TEST_CASE("company: one that is a member again is not leaving") {
    LedgerOne one;
    BusPeers bus_peers;
    bus_peers.update_from({member(1), member(4)}, at(0s));
    bus_peers.update_from({member(1)}, at(1s));
    bus_peers.update_from({member(1), member(4)}, at(2s));
    CHECK_FALSE(bus_peers.expire(one.ledger, at(100s)));
    CHECK(bus_peers.has(member(4)));
}

namespace {

/// The members of a cluster of three, as one of them knows them.
BusPeers of_three() {
    BusPeers bus_peers;
    bus_peers.update_from({id(1), id(2), id(3)}, at(0s));
    return bus_peers;
}

/// One of three that hears of no coordinator.
const Agreement& left_alone(AgreementWorld& world) {
    world.grow_to(3);
    const MemberId alone = world.follower();
    world.isolate(alone);
    REQUIRE(world.run_until(
        5s, [&] { return world.member(alone.value).coordinator() == no_member_id; }));
    return world.member(alone.value);
}

}  // namespace

TEST_CASE("company: who hears of no coordinator meets who came while it was away") {
    AgreementWorld world(44);
    const Agreement& alone = left_alone(world);
    BusPeers bus_peers = of_three();
    CHECK_FALSE(bus_peers.has(id(4)));
    CHECK(bus_peers.meet(id(4), alone, at(1s)));
    CHECK(bus_peers.has(id(4)));
    CHECK_MESSAGE(bus_peers.meet(id(4), alone, at(9s)), "it beats on");
    CHECK_FALSE(bus_peers.expire(alone.ledger(), at(18s)));
    CHECK_MESSAGE(bus_peers.expire(alone.ledger(), at(19s)), "it has been silent for ten seconds");
    CHECK_FALSE(bus_peers.has(id(4)));
}

TEST_CASE("company: one that was met and is a member is let go no more") {
    AgreementWorld world(45);
    const Agreement& alone = left_alone(world);
    BusPeers bus_peers = of_three();
    REQUIRE(bus_peers.meet(id(4), alone, at(1s)));
    bus_peers.update_from({id(1), id(2), id(3), id(4)}, at(2s));
    CHECK_FALSE(bus_peers.expire(alone.ledger(), at(60s)));
    CHECK(bus_peers.has(id(4)));
}

TEST_CASE("company: nobody is met who was known before, nor while somebody leads") {
    AgreementWorld world(46);
    world.grow_to(3);
    BusPeers bus_peers = of_three();
    CHECK_MESSAGE(!bus_peers.meet(id(4), world.member(world.follower().value), at(1s)),
                  "the coordinator tells who was invited");
    CHECK_MESSAGE(!bus_peers.meet(id(4), world.member(world.coordinator().value), at(1s)),
                  "whoever leads knows everybody");

    AgreementWorld other(47);
    const Agreement& alone = left_alone(other);
    BusPeers two;
    two.update_from({id(1), id(2)}, at(0s));
    CHECK_MESSAGE(!two.meet(id(3), alone, at(1s)), "its id was given: it has been removed");
    CHECK_FALSE(two.has(id(3)));
    CHECK_FALSE(bus_peers.meet(id(2), alone, at(1s)));
}

TEST_CASE("company: who was met is reached on when a coordinator is there, and others are not") {
    AgreementWorld world(48);
    const Agreement& alone = left_alone(world);
    BusPeers bus_peers = of_three();
    REQUIRE(bus_peers.meet(id(4), alone, at(1s)));
    world.heal();
    REQUIRE(world.run_until(5s, [&] { return alone.coordinator() != no_member_id; }));
    CHECK_MESSAGE(bus_peers.meet(id(4), alone, at(5s)), "it may be the one that leads");
    CHECK_FALSE(bus_peers.meet(id(5), alone, at(5s)));
    CHECK_FALSE(bus_peers.expire(alone.ledger(), at(14s)));
}

TEST_CASE("company: no more are met than a cluster has") {
    AgreementWorld world(49);
    const Agreement& alone = left_alone(world);
    BusPeers bus_peers = of_three();
    for (int number = 4; number < 4 + static_cast<int>(members_max); ++number)
        CHECK(bus_peers.meet(id(number), alone, at(1s)));
    CHECK_FALSE(bus_peers.meet(id(1000), alone, at(1s)));
    CHECK(bus_peers.expire(alone.ledger(), at(11s)));
    CHECK(bus_peers.meet(id(1000), alone, at(11s)));
}

TEST_CASE("introduction: first the secret, then the boot, then nothing") {
    ClusterState state;
    state.generation = 1;
    SecretDigest secret{};
    secret[0] = std::byte{7};
    const OwnStatus oneself{member(2), Incarnation(3), 9, secret};
    CHECK_MESSAGE(!next_self_report(state, oneself), "it is no member as far as it knows");

    state.members.push_back({.id = member(2), .name = "n2", .invitation = secret});
    const auto shown = next_self_report(state, oneself);
    REQUIRE(shown.has_value());
    CHECK(std::get<Joined>(*shown) == Joined{member(2), secret});
    CHECK_FALSE(next_self_report(state, {member(2), Incarnation(3), 9, {}}));

    state.members.front().join_state = AgreedMember::JoinState::joined;
    const auto boot = next_self_report(state, oneself);
    REQUIRE(boot.has_value());
    CHECK(std::get<IncarnationBegun>(*boot) == IncarnationBegun{member(2), Incarnation(3), 9});
    state.members.front().incarnation = Incarnation(3);
    state.members.front().boot_tag = 9;
    CHECK_FALSE(next_self_report(state, oneself));
}

}  // namespace inquest::test::bus_peers_test
