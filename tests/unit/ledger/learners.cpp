// What a leader spares itself with members that do not vote.
#include "tests/unit/ledger/one.hpp"

#include <doctest/doctest.h>

namespace inquest::test::learners_test {

using namespace ledger;

namespace {

/// Leads 2 and 3, and the learners 4 and 5. All have its first entry.
LedgerOne leading() {
    Restored restored = beginning(voters({1, 2, 3}));
    for (const int learner : {4, 5})
        restored.snapshot.membership.now.learners.push_back(member(learner));
    LedgerOne one(restored);
    one.lead();
    for (const int follower : {2, 3, 4, 5}) one.receive(follower, 1, AppendAccepted{Index(1)});
    one.forget();
    return one;
}

/// Heartbeats to each of 2 to 5 in this time. Member 5 answers none.
std::vector<std::size_t> heartbeats(LedgerOne& one, Duration length) {
    std::vector<std::size_t> counts(4);
    for (const Instant end = one.now + length; one.now < end;) {
        one.forget();
        one.wait(Settings{}.append_interval);
        for (const int follower : {2, 3, 4, 5}) {
            if (one.sent<Append>(follower).empty()) continue;
            ++counts[static_cast<std::size_t>(follower - 2)];
            if (follower != 5) one.receive(follower, 1, AppendAccepted{Index(1)});
        }
    }
    return counts;
}

}  // namespace

TEST_CASE("ledger: a learner gets entries together and after the voters, unless it has asked") {
    LedgerOne one = leading();
    one.step(Propose{1, Bytes(8), member(5)});
    one.persisted();
    one.receive(2, 1, AppendAccepted{Index(2)});
    CHECK(one.sent<Append>(5).back().commit == Index(2));
    one.step(Propose{2, Bytes(8)});
    CHECK(one.sent<Append>(3).back().entries.at(0).index == Index(3));
    CHECK(one.sent<Append>(4).empty());
    CHECK(one.ledger.next_deadline() == one.now + Settings{}.learner_delay);
    one.wait(Settings{}.learner_delay);
    REQUIRE(one.sent<Append>(4).size() == 1);
    CHECK(one.sent<Append>(4)[0].entries.size() == 2);
    CHECK(one.sent<Append>(4)[0].commit == Index(2));
}

TEST_CASE("ledger: a learner that has everything and answers gets one heartbeat a second") {
    LedgerOne one = leading();
    CHECK_MESSAGE(heartbeats(one, 900ms) == std::vector<std::size_t>({9, 9, 9, 9}),
                  "the news of a commit may have been lost");
    CHECK(heartbeats(one, 3s) == std::vector<std::size_t>({30, 30, 3, 30}));
}

}  // namespace inquest::test::learners_test
