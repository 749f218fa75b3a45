// Levels between the members: when the cluster's is raised, and what becomes of a member whose
// program is older than its cluster.
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/ledger_codec.hpp"
#include "tests/unit/agreement/world.hpp"

#include <doctest/doctest.h>

namespace inquest::test::levels_test {

using namespace agreement;

namespace {

wire::Bytes body_of(const ledger::Message& message) {
    wire::Bytes body(wire::body_bytes(message));
    body.resize(wire::encode(message, body));
    return body;
}

/// As a later release would write it: of the first form that this one does not read.
wire::Bytes entry_of_later() {
    wire::Bytes bytes = wire::encode(entry(ArmedSet{Armed::yes}));
    bytes[0] = std::byte{wire::entry_version + supported_level + 1};
    return bytes;
}

/// The coordinator goes on with an entry of a later release.
void append_to(AgreementWorld& world, MemberId member, wire::Bytes bytes) {
    const ledger::Ledger& ledger = world.member(member.value).ledger();
    const ledger::Index last = ledger.log().last();
    ledger::Append append{last, ledger.log().last_term(), last, {}};
    append.entries.push_back({.index = last + 1,
                              .term = ledger.term(),
                              .kind = ledger::EntryKind::command,
                              .members = {},
                              .bytes = std::move(bytes)});
    const ledger::Message message{world.coordinator(), member, ledger.term(), append};
    world.inject(member, world.coordinator(), Channel::ledger, body_of(message));
}

}  // namespace

TEST_CASE("agreement: the level rises when every member that has joined reads it") {
    AgreementWorld world(60);
    world.grow_to(3);
    REQUIRE(world.run_until(10s, [&] { return world.state(1).level == supported_level; }));
    world.run(1s);
    for (int number = 1; number <= 3; ++number) CHECK(world.state(number).level == supported_level);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: the level waits for a member that has not told what it reads") {
    AgreementWorld world(64);
    world.grow_to(3);
    world.run(2s);
    // All three begin again from a snapshot of level 0, as after an upgrade.
    ClusterState old = world.state(1);
    old.level = 0;
    const ledger::Ledger& ledger = world.member(1).ledger();
    ledger::Restored kept;
    kept.term = ledger.term();
    kept.commit = ledger::Index(old.index);
    kept.snapshot = {.index = kept.commit,
                     .term = kept.term,
                     .membership = ledger.membership(),
                     .bytes = wire::encode(old)};
    for (int number = 1; number <= 3; ++number) world.crash(id(number));
    world.run(1s);
    for (int number = 1; number <= 3; ++number) world.disk(id(number)).kept = kept;
    world.start(id(1));
    world.start(id(2));
    world.run(10s);
    CHECK(world.state(1).level == 0);
    world.start(id(3));
    CHECK(world.run_until(10s, [&] { return world.state(1).level == supported_level; }));
}

TEST_CASE("agreement: a member whose program is too old takes no part, and grants on") {
    AgreementWorld world(61);
    world.grow_to(3);
    world.run(2s);
    const MemberId old = world.follower();
    const ledger::Index last = world.member(old.value).ledger().log().last();
    append_to(world, old, entry_of_later());
    REQUIRE(world.heard(old.value).outdated == std::vector<std::string>{"a later release"});
    CHECK(world.member(old.value).outdated().has_value());
    CHECK(world.member(old.value).coordinator() == no_member_id);
    // What it cannot read is not in its log: an acknowledgement would say that it heeds it.
    CHECK(world.member(old.value).ledger().log().last() == last);
    CHECK(world.member(old.value).ledger_view().grants);
    CHECK(world.heard(old.value).unreadable.empty());

    // The others go on without it, and it says why nothing is done that is asked of it.
    const MemberId leader = world.coordinator();
    REQUIRE(leader != old);
    CHECK(world.fate(world.ask(leader, ArmedSet{Armed::yes})) == "accepted");
    const RequestId request = world.ask(old, ArmedSet{Armed::no});
    CHECK(world.member(old.value).request_status(request)->blocker == Blocker::outdated);

    // Started again, as after its upgrade, it follows.
    world.crash(old);
    world.start(old);
    REQUIRE(world.run_until(10s, [&] { return world.state(old.value).armed == Armed::yes; }));
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a level that is raised above a member's names the release that it needs") {
    AgreementWorld world(62);
    world.grow_to(3);
    world.run(2s);
    const MemberId old = world.follower();
    ClusterEntry raised = entry(LevelSet{supported_level + 1, "9.7"});
    append_to(world, old, wire::encode(raised));
    CHECK(world.heard(old.value).outdated == std::vector<std::string>{"9.7"});
}

TEST_CASE("agreement: a program that was replaced by an older one finds what it cannot read") {
    AgreementWorld world(63);
    world.grow_to(1);
    world.run(1s);
    world.crash(id(1));
    ledger::Restored& kept = world.disk(id(1)).kept;
    const std::uint64_t before = kept.commit.value;
    kept.entries.push_back({.index = world.disk(id(1)).last() + 1,
                            .term = kept.term,
                            .kind = ledger::EntryKind::command,
                            .members = {},
                            .bytes = entry_of_later()});
    world.start(id(1));
    world.run(5s);
    CHECK(world.heard(1).outdated.size() == 1);
    CHECK(world.heard(1).unreadable.empty());
    CHECK(world.state(1).index == before);
    CHECK_FALSE(world.member(1).is_caught_up());
}

}  // namespace inquest::test::levels_test
