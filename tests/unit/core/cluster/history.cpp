// What the state keeps of past entries: outcomes of requests, the hash, the core's configuration.
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

#include <array>
#include <set>
#include <span>
#include <vector>

namespace inquest::test::history_test {
namespace {

using Refusal = EntryRefusal;

TEST_CASE("cluster rules: a request is carried out once, and its outcome stays known") {
    Told told = cluster_of(2);
    CHECK(told.tell(entry(ArmedSet{Armed::yes}, 77)) == Refusal::none);
    const HandledRequest handled{RequestId(77), Refusal::none, told.state.index};
    CHECK(told.tell(entry(ArmedSet{Armed::no}, 77)) == Refusal::repeated);
    CHECK(told.state.armed == Armed::yes);
    REQUIRE(told.state.request(RequestId(77)) != nullptr);
    CHECK(*told.state.request(RequestId(77)) == handled);

    // A refused one is remembered as refused, even when it would be accepted by now.
    CHECK(told.tell(entry(Removed{id(9), key(200)}, 78)) == Refusal::no_member);
    CHECK(told.state.request(RequestId(78))->outcome == Refusal::no_member);
    CHECK(told.tell(entry(ArmedSet{Armed::no}, 78)) == Refusal::repeated);
    CHECK(told.state.requests.size() == 2);
    CHECK(told.state.request(RequestId{}) == nullptr);
}

TEST_CASE("cluster rules: of the requests, the newest are remembered") {
    Told told = cluster_of(1);
    for (std::uint64_t request = 1; request <= requests_max + 1; ++request) {
        ClusterEntry said = entry(ArmedSet{Armed::no}, request);
        said.asked_after = told.state.index;
        told.tell(said);
    }
    CHECK(told.state.requests.size() == requests_max);
    CHECK(told.state.request(RequestId(1)) == nullptr);
    CHECK(told.state.request(RequestId(2)) != nullptr);
    CHECK(told.state.request(RequestId(requests_max + 1)) != nullptr);

    const ClusterEntry late_copy = entry(ArmedSet{Armed::yes}, 1);
    CHECK(told.tell(late_copy) == Refusal::too_old);
    told.state.level = 2;
    CHECK_MESSAGE(told.tell(late_copy) == Refusal::none, "level 2 applies it again");
}

TEST_CASE("cluster rules: the hash tells histories apart, whatever they made of the state") {
    const std::array<std::byte, 2> one{std::byte{1}, std::byte{2}};
    const std::array<std::byte, 2> other{std::byte{1}, std::byte{3}};
    const std::span<const std::byte> none;
    struct Step {
        std::uint64_t index;
        std::span<const std::byte> bytes;
    };
    const std::vector<std::vector<Step>> histories = {
        {},
        {{1, none}},
        {{2, none}},
        {{1, none}, {2, none}},
        {{1, one}},
        {{1, other}},
        {{1, std::span(one).first(1)}, {2, std::span(one).last(1)}},
        {{1, one}, {2, other}},
        {{1, other}, {2, one}},
    };
    std::set<std::uint64_t> hashes;
    for (const auto& history : histories) {
        ClusterState state;
        for (const Step& step : history) skip_entry(state, step.index, step.bytes);
        CHECK(state.index == (history.empty() ? 0 : history.back().index));
        hashes.insert(state.hash);
    }
    CHECK(hashes.size() == histories.size());
}

TEST_CASE("cluster rules: a refused entry has its place in the hash too") {
    Told once = cluster_of(2);
    Told again = once;
    apply(once.state, 50, entry(Removed{id(9), key(200)}), std::as_bytes(std::span("x")));
    skip_entry(again.state, 50, std::as_bytes(std::span("x")));
    CHECK(once.state == again.state);
    CHECK(once.state.index == 50);
}

TEST_CASE("cluster rules: the core's configuration is of what the state says") {
    const Told told = cluster_of(6);
    const ClusterConfig cluster = configuration(told.state);
    CHECK(problems(cluster).empty());
    CHECK(cluster.members[4].votes);
    CHECK_FALSE(cluster.members[5].votes);
    CHECK(cluster.hash != 0);
    Told later = told;
    later.accept(ArmedSet{Armed::yes});
    CHECK(configuration(later.state).hash == cluster.hash);
    later.accept(PathSet{path_id(0), path("a", "sw-x")});
    CHECK(configuration(later.state).hash != cluster.hash);
}

}  // namespace
}  // namespace inquest::test::history_test
