// The members that should vote.
#include "heartbeat/core/cluster/expected_votes.hpp"

#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace inquest::test::expected_votes_test {
namespace {

std::vector<int> expected(const ClusterState& state, Counting counting = Counting::joined_only) {
    std::vector<int> numbers;
    for (const MemberId voting : expected_votes(state, counting)) numbers.push_back(voting.value);
    return numbers;
}

TEST_CASE("expected votes: five of those who may, in the order in which they came") {
    CHECK(expected(ClusterState{}).empty());
    CHECK(expected(cluster_of(1).state) == std::vector{1});
    CHECK(expected(cluster_of(4).state) == std::vector{1, 2, 3, 4});
    CHECK(expected(cluster_of(5).state) == std::vector{1, 2, 3, 4, 5});
    CHECK(expected(cluster_of(7).state) == std::vector{1, 2, 3, 4, 5});
    Told told = cluster_of(7);
    told.accept(Removed{id(2), key(200)});
    CHECK(expected(told.state) == std::vector{1, 3, 4, 5, 6});
}

TEST_CASE("expected votes: witnesses first, invited ones when they have joined") {
    Told told = cluster_of(5);
    told.accept(Invited{new_witness(6)});
    CHECK(expected(told.state) == std::vector{1, 2, 3, 4, 5});
    CHECK(expected(told.state, Counting::invited_too) == std::vector{1, 2, 3, 4, 6});
    told.accept(Joined{id(6), secret_of(6)});
    CHECK(expected(told.state) == std::vector{1, 2, 3, 4, 6});
}

TEST_CASE("expected votes: who may not vote never does") {
    Told told = cluster_of(1);
    AgreedMember silent = newcomer(2);
    silent.may_vote = Vote::no;
    told.accept(Invited{silent});
    told.accept(Joined{id(2), secret_of(2)});
    CHECK(expected(told.state) == std::vector{1});
    CHECK(expected(told.state, Counting::invited_too) == std::vector{1});
}

}  // namespace
}  // namespace inquest::test::expected_votes_test
