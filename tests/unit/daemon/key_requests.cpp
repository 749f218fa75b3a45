// Which machine gets the cluster's keys for a token: the ledger's rules, and the coordinator's.
#include "heartbeat/daemon/membership/key_requests.hpp"

#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/daemon/membership/asked_changes.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::key_requests_test {
namespace {

using Outcome = wire::KeyReply::Outcome;

constexpr std::int64_t expiry = 5000;
constexpr int first = 21;
constexpr int second = 22;

AgreedMember invitation() {
    AgreedMember member = newcomer(4);
    member.token_expires = expiry;
    return member;
}

Told inviting() {
    Told told = cluster_of(3);
    told.accept(Invited{invitation()});
    return told;
}

TokenUsed use_by(int machine) { return {id(4), secret_of(4), secret_of(machine)}; }

Outcome answer_to(const Told& told, int machine, std::int64_t wall_seconds = expiry - 1) {
    return daemon::judge_token(*told.state.member(id(4)), secret_of(machine), wall_seconds);
}

}  // namespace

TEST_CASE("a token gives the keys to its first machine, once that is committed, and to no other") {
    Told told = inviting();
    CHECK(answer_to(told, first) == Outcome::pending);
    CHECK(answer_to(told, second) == Outcome::pending);
    told.accept(use_by(first));
    CHECK(told.tell(use_by(second)) == EntryRefusal::joined_already);
    CHECK(told.tell(use_by(first)) == EntryRefusal::already);
    CHECK(wire::decode_state(wire::encode(told.state)) == told.state);
    CHECK(answer_to(told, first) == Outcome::granted);
    CHECK(answer_to(told, second) == Outcome::used);
    CHECK(answer_to(told, first, expiry) == Outcome::expired);
}

TEST_CASE("a token is worthless after its expiry, a join, or a key change") {
    Told told = inviting();
    CHECK(answer_to(told, first, expiry) == Outcome::expired);
    SUBCASE("a join with the keys from a token of release 0.5") {
        told.accept(Joined{id(4), secret_of(4)});
        CHECK(answer_to(told, first) == Outcome::used);
        CHECK(told.tell(use_by(first)) == EntryRefusal::joined_already);
    }
    SUBCASE("a rekey") {
        told.accept(use_by(first));
        told.accept(KeyAdded{key(2)});
        CHECK(answer_to(told, first) == Outcome::expired);
    }
    SUBCASE("a removal") {
        told.accept(Removed{id(3), key(2)});
        CHECK(answer_to(told, first) == Outcome::expired);
    }
}

TEST_CASE("a second invitation has a fresh token, which no late use of the first one takes") {
    Told told = inviting();
    told.accept(use_by(first));
    Reinvited again = reinvited(invitation());
    again.invitation = secret_of(40);
    again.token_expires = expiry;
    told.accept(again);
    CHECK(told.tell(use_by(first)) == EntryRefusal::wrong_invitation);
    CHECK(answer_to(told, second) == Outcome::pending);
    told.accept(TokenUsed{id(4), secret_of(40), secret_of(second)});
    CHECK(answer_to(told, first) == Outcome::used);
}

TEST_CASE("from level 5 on an invitation causes no key change") {
    Told told = cluster_of(3, 4);
    raise_level(told);
    for (const int number : {2, 3}) {
        REQUIRE(token_holds_key(told.state));
        told.accept(KeyAdded{key(number)});
        told.accept(KeyTakesOver{key(number).number});
    }
    told.accept(Invited{invitation()});
    told.accept(reinvited(invitation()));
    CHECK_FALSE(token_holds_key(told.state));
}

TEST_CASE("below level 5 `invite` waits for the upgrade, and stored entries keep their rules") {
    Told told = cluster_of(3, 4);
    const auto asked = daemon::entry_for(wire::InviteChange{.name = "n4"}, told.state, {});
    REQUIRE_FALSE(asked.has_value());
    CHECK(asked.error().why == "`inquest invite` needs release 0.6 on all nodes");
    told.accept(KeyAdded{key(2)});
    told.accept(Invited{invitation()});
    CHECK(told.state.token_keys.size() == 2);
    CHECK(told.tell(use_by(first)) == EntryRefusal::old_level);
    told.accept(Removed{id(3), key(3)});
    CHECK(told.state.member(id(4))->token_expires == expiry);
}

}  // namespace inquest::test::key_requests_test
