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

/// Three members are down, and each has the same snapshot of that level on its disk.
void stop_at(AgreementWorld& world, Level level) {
    world.grow_to(3);
    world.run(2s);
    ClusterState old = world.state(1);
    old.level = level;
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
}

/// Its peers vote for it and acknowledge each entry, but report no level.
void step_beside_old(Agreement& member, Instant now, const agreement::Event& event) {
    agreement::Actions actions;
    member.step(now, event, actions);
    for (const agreement::Action& action : actions) {
        if (const auto* write = std::get_if<ledger::Persist>(&action))
            step_beside_old(member, now, ledger::Persisted{write->number});
        const auto* sent = std::get_if<SendMessage>(&action);
        if (sent == nullptr || sent->channel != Channel::ledger) continue;
        const auto asked = wire::decode(sent->body, wire::LedgerRoute{id(1), sent->to}).value();
        ledger::Message reply{sent->to, id(1), asked.term, {}};
        if (const auto* vote = std::get_if<ledger::VoteRequest>(&asked.body))
            reply.body = ledger::VoteReply{vote->stage, ledger::VoteReply::Answer::yes};
        else if (const auto* append = std::get_if<ledger::Append>(&asked.body))
            reply.body = ledger::AppendAccepted{append->previous + append->entries.size()};
        step_beside_old(member, now, agreement::Heard{sent->to, Channel::ledger, body_of(reply)});
    }
}

}  // namespace

TEST_CASE("agreement: a majority raises an old ledger to level 4, and level 5 waits for all") {
    for (Level level = 0; level <= oldest_running_level; ++level) {
        CAPTURE(level);
        AgreementWorld world(64);
        stop_at(world, level);
        world.start(id(1));
        world.run(10s);
        CHECK(world.state(1).level == level);
        CHECK(world.member(1).is_caught_up() == (level == oldest_running_level));
        const RequestId request = world.ask(id(1), ArmedSet{Armed::yes}, 30s);
        world.start(id(2));
        CHECK(world.fate(request) == "accepted");
        world.run(10s);
        for (const int number : {1, 2}) {
            CHECK(world.state(number).level == oldest_running_level);
            CHECK(world.member(number).is_caught_up());
        }
        world.start(id(3));
        CHECK(world.run_until(10s, [&] { return world.state(3).level == supported_level; }));
    }
}

TEST_CASE("agreement: among older programs a coordinator decides nothing, and steps down") {
    AgreementWorld world(65);
    stop_at(world, 3);
    Settings settings;
    settings.ledger.self = id(1);
    Instant now{1h};
    Agreement member = Agreement::open(settings, world.disk(id(1)).kept, now).value();
    const std::uint64_t stored = member.state().index;
    const auto step = [&](const agreement::Event& event) { step_beside_old(member, now, event); };
    const auto run = [&](Duration time, bool until_coordinates) {
        for (const Instant end = now + time; now < end; now += 50ms) {
            step(Wake{});
            if (member.coordinates() == until_coordinates) return;
        }
    };
    run(10s, true);
    REQUIRE(member.coordinates());

    ClusterEntry own = entry(ArmedSet{Armed::yes}, 7);
    own.asked_by = id(1);
    step(Ask{own, now + 1min});
    ClusterEntry other = entry(ArmedSet{Armed::yes}, 8);
    other.asked_by = id(2);
    step(agreement::Heard{id(2), Channel::request, encode(Request(other))});
    Proposals proposals;
    proposals.condemn.push_back({id(3), 3s, {}});
    step(proposals);
    run(4s, false);
    REQUIRE(member.coordinates());
    // Only the empty entry of the new term was written.
    CHECK(member.state().index == stored + 1);
    CHECK(member.ledger().log().last() == ledger::Index(stored + 1));
    CHECK(member.request_status(own.request)->blocker == Blocker::node_behind);
    CHECK(member.ledger_view().grants);
    CHECK_FALSE(member.is_caught_up());
    CHECK_FALSE(member.has_recent_read_barrier(now));
    run(2s, false);
    CHECK_FALSE(member.coordinates());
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
