// A voter that runs on a copy of its disk.
#include "heartbeat/agreement/restored_voter.hpp"

#include "heartbeat/agreement/log_tail.hpp"
#include "tests/unit/agreement/lone_replica.hpp"

#include <doctest/doctest.h>

namespace inquest::test::restored_voter_test {
namespace {

struct Copy {
    agreement::Replica replica = lone_replica(ProofCluster(plan({"bmc-n3"})).told.state);
    agreement::RestoredVoter voter;

    Copy() {
        replica.state.member(id(1))->machine = MachineId(1);
        replica.settings.boot = {id(1), Incarnation(5), 50U, MachineId(2)};
        replica.lacks_entries = voter.lacks_entries(replica);
    }
    /// In term 5.
    void hear(int from, std::uint64_t last, std::vector<MemberId> voting = {id(1), id(2), id(3)}) {
        voter.take(replica, id(from),
                   {0, ledger::Term(5), ledger::Term(4), ledger::Index(last), std::move(voting)});
        replica.lacks_entries = voter.lacks_entries(replica);
    }
    bool votes(std::uint64_t term, std::uint64_t last) {
        const ledger::VoteRequest request{ledger::VoteRequest::Stage::give, ledger::Index(last),
                                          ledger::Term(4)};
        return !voter.ignores(replica, {id(2), id(1), ledger::Term(term), request});
    }
    bool follows(std::uint64_t term) {
        return !voter.ignores(replica, {id(2), id(1), ledger::Term(term), ledger::Append{}});
    }
};

}  // namespace

TEST_CASE("restored voter: it votes for the newest log of all voters, in a new term") {
    Copy copy;
    copy.hear(2, 7);
    CHECK_FALSE(copy.votes(6, 7));
    CHECK_FALSE(copy.follows(5));
    copy.hear(3, 9);
    CHECK_FALSE(copy.votes(6, 7));
    CHECK_FALSE(copy.votes(5, 9));
    CHECK(copy.votes(6, 9));
    CHECK_FALSE(copy.follows(4));
    CHECK(copy.follows(5));
    CHECK_FALSE(agreement::LogTail().view(copy.replica).grants);
}

TEST_CASE("restored voter: it waits for a voter that is younger than the copy") {
    Copy copy;
    copy.hear(2, 7, {id(1), id(2), id(3), id(4)});
    copy.hear(3, 6);
    CHECK((copy.voter.awaited(copy.replica) == std::vector{id(4)}));
}

TEST_CASE("restored voter: no wait makes it follow a leader that answers no query") {
    Copy copy;
    CHECK_FALSE(copy.follows(5));
    copy.replica.now += 1h;
    CHECK_FALSE(copy.follows(5));
    CHECK(copy.voter.lacks_entries(copy.replica));
}

}  // namespace inquest::test::restored_voter_test
