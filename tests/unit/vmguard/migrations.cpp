// The guards at both ends of a live migration: when a VM is released, and which copy resumes.
#include "heartbeat/base/error.hpp"
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <vector>

namespace inquest::vmguard::migrations_test {
namespace {

using RunState = ListedVm::RunState;
using Goal = wire::VmGoal;
using State = wire::VmState;

TEST_CASE("a guest that somebody migrated past the guard may run on where nobody knows") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.run_state = RunState::migrated;
    SUBCASE("the guard sees it") { world.settle(); }
    SUBCASE("the guard was away") {
        world.reconciler = Reconciler(libvirt_xml(), {{web, {4, RecordedState::started}}});
        world.show();
        world.say(Goal::run, 4, 1h);
        world.settle();
    }
    CHECK(world.seen().state == State::vetoed);
    world.say(Goal::stop, 4, 1h);
    world.settle();
    CHECK(world.seen().state == State::vetoed);
    CHECK(world.done.empty());
    world.vetoes = wire::Vetoes::overridden;
    world.say(Goal::run, 4, 1h);
    world.settle();
    CHECK(world.done == std::vector{VmAction::start});
}

TEST_CASE("a guest moves as it runs, and is given back when it is gone here") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.holds = true;
    world.say(Goal::leave, 4, 1h);
    world.settle();
    CHECK(world.done == std::vector{VmAction::move});
    CHECK(world.last.to == "192.0.2.3");
    CHECK(world.last.epoch == 4);
    CHECK(world.seen().state == State::running);
    SUBCASE("it is moved") { world.finish(VmAction::move); }
    SUBCASE("it is moved, though somebody has changed their mind") {
        world.say(Goal::run, 4, 1h);
        world.settle();
        world.finish(VmAction::move);
        world.finish(VmAction::abort_move);
    }
    SUBCASE("it is moved, and the answer was lost") {
        world.run_state = RunState::migrated;
        world.finish(VmAction::move, Error{"the connection was closed"});
    }
    world.settle();
    CHECK(world.seen().state == State::gone);
    CHECK_FALSE(world.was(VmAction::start));
}

TEST_CASE("a guest that comes in goes on only as its owner's last copy") {
    struct Row {
        const char* why;
        std::optional<Handover> handover;
        std::uint64_t epoch;  ///< that it is owned under here
        std::vector<VmAction> actions;
    };
    const Row rows[] = {
        {"handed over", Handover{4, true}, 5, {VmAction::resume}},
        {"the last answer was lost: it went on there",
         Handover{4, false},
         5,
         {VmAction::destroy, VmAction::start}},
        {"it has run elsewhere since", Handover{4, true}, 6, {VmAction::destroy, VmAction::start}},
        {"a person has paused it", std::nullopt, 5, {}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        world.say(Goal::arrive, 4, 1h);
        for (const auto asked : {HookRequest::Operation::migrate, HookRequest::Operation::prepare})
            CHECK_FALSE(world.reconciler.answer({asked, web, true, false, 4, 7}, world.now()));
        world.run_state = RunState::paused;
        world.handover = row.handover;
        world.settle();
        world.say(Goal::unowned, 4, 1h);
        world.settle();
        CHECK(world.done.empty());
        world.say(Goal::run, row.epoch, 1h);
        world.settle();
        CHECK(world.done == row.actions);
    }
}

TEST_CASE("a hand-over that has ended since the last look is no copy that was left over") {
    GuardWorld world;
    world.say(Goal::arrive, 4, 1h);
    world.run_state = RunState::paused;
    world.handover = Handover{4, false};
    world.settle();
    world.say(Goal::run, 5, 1h);
    world.step();
    CHECK(world.done.empty());
    world.handover = Handover{4, true};
    world.settle();
    CHECK(world.done == std::vector{VmAction::resume});
}

TEST_CASE("a guest that has just migrated in moves on live, but only if it was handed over") {
    for (const bool is_complete : {true, false}) {
        GuardWorld world;
        world.run_state = ListedVm::RunState::paused;
        world.handover = Handover{3, false, false};
        world.say(wire::VmGoal::leave, 4);
        world.settle();
        CHECK(world.done.empty());
        world.handover = Handover{3, is_complete};
        world.settle();
        CHECK(world.done == (is_complete ? std::vector{VmAction::resume, VmAction::move}
                                         : std::vector{VmAction::destroy}));
    }
}

TEST_CASE("a guest that migrates in between two listings is resumed, not started") {
    GuardWorld world;
    world.say(Goal::arrive, 3);
    world.settle();
    world.run_state = ListedVm::RunState::paused;
    world.handover = Handover{3, true};
    world.say(Goal::run, 4);
    for (int i = 0; i < 5; ++i) world.step();
    CHECK(world.done.empty());
    world.settle();
    CHECK(world.done == std::vector{VmAction::resume});
}

TEST_CASE("a copy that comes in after the start was ordered is ended, unless it may have run") {
    for (const bool has_never_run : {true, false}) {
        GuardWorld world;
        world.holds = true;
        world.say(Goal::run, 4);
        world.settle();
        world.run_state = ListedVm::RunState::paused;
        world.handover = Handover{.epoch = 3, .has_never_run = has_never_run};
        world.reconciler.done(
            {.uuid = web, .error = ActionError{ActionError::Kind::unanswered, "a QEMU is there"}},
            world.now());
        world.clock += 2s;
        world.say(Goal::run, 4);
        world.show();
        world.settle();
        CHECK(world.done.back() == (has_never_run ? VmAction::destroy : VmAction::start));
    }
}

}  // namespace
}  // namespace inquest::vmguard::migrations_test
