// The coordinator replaces the keys that join tokens hold.
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "tests/unit/agreement/world.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace inquest::test::token_keys_test {
namespace {

bool forgets_first_key(AgreementWorld& world) {
    return world.run_until(30s, [&] {
        return world.all_settled() && std::ranges::all_of(world.running(), [&](MemberId member) {
                   return std::ranges::count(world.keys(member), key(1)) == 0 &&
                          !token_holds_key(world.state(member.value));
               });
    });
}

}  // namespace

TEST_CASE("token keys: they stay while a member is down or an invitation is open") {
    AgreementWorld world(1);
    world.grow_to(3);
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    world.crash(lost);
    world.run(5s);
    world.has_spare_keys = true;
    world.run(10s);
    world.isolate(id(4));
    AgreedMember late = newcomer(4);
    late.token_expires = 1'800'000'000 + world.now().time_since_epoch() / 1s + 30;
    REQUIRE(world.fate(world.ask(leader, Invited{late})) == "accepted");
    world.start(lost);
    world.run(40s);
    CHECK(world.keys(leader) == std::vector{key(1)});
    world.run(20s);
    CHECK(std::ranges::count(world.keys(lost), key(1)) == 0);
    const std::vector<AgreedKey> fresh = world.keys(leader);
    world.run(10s);
    CHECK(world.keys(leader) == fresh);
    CHECK(world.fault() == "");
}

TEST_CASE("token keys: a join or a power cut at any moment of the change locks no member out") {
    for (int tenths = 0; tenths < 20; ++tenths) {
        for (const bool joins : {true, false}) {
            CAPTURE(tenths);
            CAPTURE(joins);
            AgreementWorld world(static_cast<std::uint64_t>(tenths) + 1);
            world.grow_to(3);
            world.has_spare_keys = true;
            world.run(tenths * 100ms);
            if (joins) {
                REQUIRE(world.fate(world.ask(id(2), Invited{newcomer(4)})) == "accepted");
            } else {
                for (const int number : {1, 2, 3}) world.crash(id(number));
                for (const int number : {1, 2, 3}) world.start(id(number));
            }
            CHECK(forgets_first_key(world));
            CHECK(world.fault() == "");
        }
    }
}

TEST_CASE("token keys: the tokens and removals of earlier levels count") {
    Told told = cluster_of(3, 3);
    told.accept(Removed{id(3), key(2)});
    told.accept(KeyTakesOver{key(2).number});
    told.accept(Invited{newcomer(4)});
    CHECK(told.state.token_keys.empty());
    CHECK(token_holds_key(told.state));
    raise_level(told);
    CHECK(wire::decode_state(wire::encode(told.state)) == told.state);
    CHECK(has_open_invitation(told.state, 23h / 1s));
    CHECK_FALSE(has_open_invitation(told.state, 25h / 1s));
    told.accept(Removed{id(4), key(3)});
    told.accept(KeyTakesOver{key(3).number});
    CHECK(token_holds_key(told.state));
    told.accept(KeyAdded{key(4)});
    CHECK_FALSE(token_holds_key(told.state));
    CHECK(told.state.notice_key == key(1));
    CHECK_FALSE(wire::without_secrets(told.state).notice_key);
}

}  // namespace inquest::test::token_keys_test
