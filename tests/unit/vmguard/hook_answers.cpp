// The guard's answers to the hypervisor's hook: which starts it admits, and which it refuses.
#include "heartbeat/base/error.hpp"
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard::hook_answers_test {
namespace {

using Goal = wire::VmGoal;

TEST_CASE("before inquestd has spoken nobody is told to take a mark away") {
    GuardWorld world;
    using Operation = HookRequest::Operation;
    CHECK(world.reconciler.answer({Operation::prepare, mail, true}, world.now()) ==
          Error{"inquestd has not said yet whose it is: see `inquest status`"});
    CHECK_FALSE(world.reconciler.answer({Operation::prepare, mail, false}, world.now()));
}

TEST_CASE("what was guarded before the boot is refused until inquestd says whose it is") {
    GuardWorld world;
    using Operation = HookRequest::Operation;
    for (const Operation operation : {Operation::prepare, Operation::migrate, Operation::restore})
        CHECK(world.reconciler.answer({operation, mail, false, true}, world.now()));
    world.say(Goal::foreign, 4);
    CHECK_FALSE(world.reconciler.answer({Operation::prepare, mail, false, true}, world.now()));
}

TEST_CASE("the hook lets in what is ours, and nothing else that is guarded") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::foreign, 4);
    using Operation = HookRequest::Operation;
    struct Row {
        const char* why;
        HookRequest question;
        std::optional<Error> answer;
    };
    const Row rows[] = {
        {"somebody's own VM", {Operation::prepare, mail, false}, std::nullopt},
        {"one that only its mark tells",
         {Operation::prepare, mail, true},
         Error{"this node's ledger does not know it; if it is a clone, or no longer guarded: virsh "
               "metadata "
               "DOMAIN urn:inquest:guarded --config --remove"}},
        {"the wrong node", {Operation::prepare, web, true}, Error{"n2 owns it"}},
        {"redefined without its mark", {Operation::prepare, web, false}, Error{"n2 owns it"}},
        {"an old memory with new disks",
         {Operation::restore, web, true},
         Error{"its disks may have changed since its memory was saved"}},
        {"past the guard",
         {Operation::migrate, web, true},
         Error{"only inquest vm move migrates it"}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(world.reconciler.answer(row.question, world.now()) == row.answer);
    }
    world.say(Goal::run, 5);
    CHECK(world.reconciler.answer({.uuid = web}, world.now()));
    world.settle();
    REQUIRE(world.done == std::vector{VmAction::start});
    CHECK_FALSE(world.reconciler.answer({.uuid = web}, world.now()));
}

TEST_CASE("a libvirt that asks no hook is noticed") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::run, 4);
    world.settle();
    SUBCASE("it asks") {
        CHECK_FALSE(world.reconciler.answer({.uuid = web}, world.now()));
        world.finish(VmAction::start);
        CHECK(world.seen().why.empty());
    }
    SUBCASE("it does not") {
        world.finish(VmAction::start);
        CHECK(world.seen().why.find("restart libvirtd") != std::string::npos);
    }
}

}  // namespace
}  // namespace inquest::vmguard::hook_answers_test
