// The hook admits one start for each permit, and no other.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::permits_test {
namespace {

using Operation = HookRequest::Operation;
using Goal = wire::VmGoal;

bool admits(GuardWorld& node, Operation operation, std::uint64_t migration_epoch = 0,
            std::uint64_t nonce = 817) {
    const HookRequest question{operation, web, true, false, migration_epoch, nonce};
    return !node.reconciler.answer(question, node.now());
}

GuardWorld starting() {
    GuardWorld node;
    node.holds = true;
    node.say(Goal::run, 4, 1h);
    node.settle();
    REQUIRE(node.done == std::vector{VmAction::start});
    return node;
}

}  // namespace

TEST_CASE("permit: a target admits the announced migration, once") {
    GuardWorld node;
    node.say(Goal::arrive, 4, 1h);
    CHECK_FALSE(admits(node, Operation::prepare, 4));
    REQUIRE(admits(node, Operation::migrate, 4));
    SUBCASE("a start by hand neither passes nor takes the permit") {
        CHECK_FALSE(admits(node, Operation::prepare));
        CHECK_FALSE(admits(node, Operation::prepare, 3));
        CHECK(admits(node, Operation::prepare, 4));
        CHECK_FALSE(admits(node, Operation::prepare, 4));
    }
    SUBCASE("a copy of the migrating XML lacks the ticket") {
        CHECK_FALSE(admits(node, Operation::prepare, 4, 0));
        CHECK_FALSE(admits(node, Operation::prepare, 4, 816));
        CHECK(admits(node, Operation::prepare, 4));
    }
    SUBCASE("the ticket of an earlier attempt is void") {
        REQUIRE(admits(node, Operation::migrate, 4, 23));
        CHECK_FALSE(admits(node, Operation::prepare, 4));
    }
    SUBCASE("it expires") {
        node.clock += 31s;
        CHECK_FALSE(admits(node, Operation::prepare, 4));
    }
    SUBCASE("it ends with the ownership") {
        node.say(Goal::arrive, 5, 1h);
        CHECK_FALSE(admits(node, Operation::prepare, 5));
    }
    SUBCASE("it ends with the move") {
        node.say(Goal::foreign, 4, 1h);
        node.say(Goal::arrive, 4, 1h);
        CHECK_FALSE(admits(node, Operation::prepare, 4));
    }
}

TEST_CASE("permit: a migration that the owner's guard has not marked is refused") {
    GuardWorld node;
    node.say(Goal::arrive, 4, 1h);
    CHECK_FALSE(admits(node, Operation::migrate));
    CHECK_FALSE(admits(node, Operation::migrate, 3));
    CHECK_FALSE(admits(node, Operation::migrate, 4, 0));
}

TEST_CASE("permit: the guard's own start passes once") {
    GuardWorld node = starting();
    CHECK(node.reconciler.answer({.uuid = web, .precedes_own_start = true}, node.now()) ==
          Error{"inquest is starting it already"});
    CHECK(admits(node, Operation::prepare));
    CHECK_FALSE(admits(node, Operation::prepare));
}

TEST_CASE("permit: a start that is still under way passes neither late nor for another epoch") {
    GuardWorld node = starting();
    SUBCASE("late") { node.clock += 121s; }
    SUBCASE("another epoch") { node.say(Goal::run, 6, 1h); }
    CHECK_FALSE(admits(node, Operation::prepare));
}

TEST_CASE("permit: it is for its own operation") {
    Permit permit(Permit::Operation::own_start, 4, at(1s));
    CHECK_FALSE(permit.use(Permit::Operation::incoming_migration, 4, at(2s)));
    CHECK(permit.use(Permit::Operation::own_start, 4, at(2s)));
}

TEST_CASE("permit: the hook reads the epoch of a migration that is under way") {
    const auto marked = [](const std::string& complete) {
        return "<metadata><inquest:guarded xmlns:inquest=\"urn:inquest:guarded\"/>"
               "<inquest:handover xmlns:inquest=\"urn:inquest:handover\" epoch=\"12\" complete=\"" +
               complete + "\"/></metadata>";
    };
    CHECK(migration_epoch_in(marked("no")) == "12");
    CHECK(migration_epoch_in(marked("yes")).empty());
    CHECK(migration_epoch_in(xml_of(web)).empty());
}

}  // namespace inquest::vmguard::permits_test
