// The checks of a condemned node's storage cut, and who may repeat it.
#include "tests/unit/fencing/storage_node.hpp"

#include <doctest/doctest.h>

namespace inquest::test::standing_cuts_test {
namespace {

using Outcome = StorageNode::Outcome;

/// Member 1, which has just asked for the status of member 3's cut.
StorageNode checking() {
    StorageNode node(1);
    condemn(node.told.told);
    node.told.told.accept(begin(node.told.told, 1, {id(2)}));
    node.told.told.accept(answer(node.told.told, 0, id(2)));
    REQUIRE(node.look().empty());
    node.now += 1min;
    REQUIRE(node.look() == "status");
    return node;
}

}  // namespace

TEST_CASE("standing cuts: one that stands costs no entry and no order") {
    StorageNode node = checking();
    const std::uint64_t index = node.state().index;
    node.answer(Outcome::is_off);
    CHECK(node.look().empty());
    node.now += 1min;
    CHECK(node.look() == "status");
    CHECK(node.state().index == index);
    CHECK(node.alerts.empty());
}

TEST_CASE("standing cuts: one that was lifted is repeated, with an alert") {
    for (const Outcome outcome : {Outcome::switched, Outcome::failed}) {
        StorageNode node = checking();
        node.answer(Outcome::is_on);
        REQUIRE(node.look() == "off");
        node.answer(outcome);
        CHECK(node.look().empty());
        CHECK(node.alerts ==
              std::vector<std::string>{outcome == Outcome::failed ? "lifted" : "cut-again"});
    }
}

TEST_CASE("standing cuts: a member that cannot confirm its state repeats none") {
    StorageNode node = checking();
    node.answer(Outcome::is_on);
    node.commits = false;
    for (int minute = 0; minute < 5; ++minute, node.now += 1min) CHECK(node.look().empty());
    node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    node.commits = true;
    CHECK(node.look().empty());
    CHECK(node.alerts.empty());
}

TEST_CASE("standing cuts: the node's next boot cancels a repetition") {
    StorageNode node = checking();
    node.answer(Outcome::is_on);
    REQUIRE(node.look() == "off");
    node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    CHECK(node.look() == "cancel");
}

}  // namespace inquest::test::standing_cuts_test
