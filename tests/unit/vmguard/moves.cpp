// A move never costs more than was agreed.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::moves_test {
namespace {

using Actions = std::vector<VmAction>;
using Cause = FailedMove::Cause;
using RunState = ListedVm::RunState;
using Goal = wire::VmGoal;
using Target = wire::DestinationState;

struct Source : GuardWorld {
    Source() {
        say(Goal::run, 4, 1h);
        settle();
        done.clear();
        holds = true;
        move = {.request = {.index = 9}, .timeout = 1min};
    }
    void leave() {
        say(Goal::leave, 4, 1h);
        settle();
    }
    void fail_move(Cause cause = Cause::error) {
        reconciler.done({.action = VmAction::move,
                         .uuid = web,
                         .error = ActionError{.message = "refused", .cause = cause}},
                        now());
        settle();
    }
    wire::MoveEnd result() const {
        const auto ends = reconciler.status(now()).moves;
        return ends.empty() ? wire::MoveEnd{} : ends.front();
    }
};

TEST_CASE("moves: a stall counts as an error only for a guest that has lost its uplink") {
    Source node;
    node.move.request.is_live_only = true;
    Cause expected = Cause::cancelled;
    SUBCASE("on request") {}
    SUBCASE("for its uplink") {
        node.move.request.cause = MoveCause::network;
        expected = Cause::error;
    }
    node.leave();
    const ActionError error{ActionError::Kind::stalled, "stalled"};
    node.reconciler.done({.action = VmAction::move, .uuid = web, .error = error}, node.now());
    node.settle();
    CHECK(node.result() == wire::MoveEnd{web, 4, "", false, 9, expected, "stalled"});
}

TEST_CASE("moves: a live move that fails leaves the guest running, and says why at once") {
    Source node;
    node.move.request.is_live_only = true;
    node.leave();
    node.fail_move(Cause::needs_restart);
    CHECK(node.result() == wire::MoveEnd{web, 4, "", false, 9, Cause::needs_restart, "refused"});
    node.wait(2min);
    CHECK(node.done == Actions{VmAction::move});
    CHECK(node.seen().state == wire::VmState::running);
}

TEST_CASE("moves: a migration ends when its target would harm the guest") {
    Source node;
    node.leave();
    node.move.destination = Target::unfit;
    node.move.obstacle = "has lost an uplink of the VM";
    node.leave();
    CHECK(node.done == Actions{VmAction::move});
    node.move.must_abort = true;
    node.leave();
    node.finish(VmAction::abort_move);
    node.fail_move();
    CHECK(node.done == Actions{VmAction::move, VmAction::abort_move});
    CHECK(node.result().why == "n3 has lost an uplink of the VM");
}

TEST_CASE("moves: a migration goes on when another path becomes the best") {
    Source node;
    node.leave();
    node.adjust = [](wire::DesiredVm& vm) { vm.move.paths = {{"b", "198.51.100.3"}}; };
    node.leave();
    node.wait(5s);
    CHECK(node.done == Actions{VmAction::move});
}

TEST_CASE("moves: the progress says when the guest is paused for the last pages") {
    Source node;
    node.leave();
    node.migration = MigrationProgress{};
    node.settle();
    CHECK_FALSE(node.seen().why.ends_with("last pages"));
    node.run_state = RunState::paused;
    node.settle();
    CHECK(node.seen().why.ends_with("; the guest is paused for the last pages"));
}

TEST_CASE("moves: a move waits while the guest may still obey a stop, and says so") {
    Source node;
    node.say(Goal::stop, 4, 1h);
    node.settle();
    node.finish(VmAction::shut_down);
    node.say(Goal::run, 4, 1h);
    node.settle();
    node.leave();
    CHECK_FALSE(node.was(VmAction::move));
    CHECK(node.seen().why == "its move waits, because the guest may still obey the earlier stop");
}

TEST_CASE("moves: a guest that was paused since the last listing stays paused") {
    Source node;
    node.move.request.is_live_only = true;
    node.clock += 10ms;
    node.run_state = RunState::paused;
    node.say(Goal::leave, 4, 1h);
    CHECK(node.step().needs_listing);
    for (int i = 0; i < 5; ++i) node.step();
    CHECK(node.done.empty());
    node.settle();
    node.fail_move();
    node.say(Goal::run, 4, 1h);
    node.settle();
    CHECK(node.done == Actions{VmAction::move});
}

TEST_CASE("moves: a guest whose hand-over hangs does not read as running") {
    Source node;
    node.leave();
    node.wait(20s);
    node.run_state = RunState::paused;
    node.wait(1s);
    CHECK(node.seen().state == wire::VmState::running);
    node.wait(5s);
    CHECK(node.seen().state == wire::VmState::paused);
    CHECK(node.seen().why.starts_with("migrating to"));
    CHECK(node.seen().reason == wire::VmReason::switchover);
}

TEST_CASE("moves: a restart follows two failures, and only towards a target that reports as fit") {
    Source node;
    node.leave();
    node.fail_move();
    node.wait(6s);
    node.fail_move();
    Actions expected{VmAction::move, VmAction::move};
    SUBCASE("it is fit") { expected.push_back(VmAction::shut_down); }
    SUBCASE("its last report is old") { node.move.report_age = 4500ms; }
    SUBCASE("it is unfit") { node.move.destination = Target::unfit; }
    node.wait(8s);
    CHECK(node.done == expected);
    node.wait(destination_report_timeout);
    CHECK(node.result().why.empty() == node.was(VmAction::shut_down));
}

TEST_CASE("moves: nothing happens to the guest before the target has confirmed") {
    for (const Target target : {Target::unconfirmed, Target::unfit, Target::silent}) {
        Source node;
        node.move.destination = target;
        node.move.obstacle = "has no bridge";
        node.leave();
        node.wait(destination_report_timeout + 1s);
        CHECK(node.result().why == "n3 has no bridge");
        node.move.destination = Target::ready;
        node.wait(1min);
        CHECK_MESSAGE(node.done.empty(), "the ledger may have ended that move already");
    }
}

TEST_CASE("moves: an aborted migration ends the move, and restarts nothing") {
    Source node;
    node.leave();
    bool is_by_guard = true;
    SUBCASE("by virsh domjobabort") { is_by_guard = false; }
    SUBCASE("by a cancel") { node.move.request.is_cancelled = true; }
    SUBCASE("for a lost target") {
        node.move.destination = Target::silent;
        node.move.report_age = 13s;
    }
    SUBCASE("after its timeout") {
        node.move.request.is_live_only = true;
        node.wait(1min);
    }
    node.wait(1s);
    CHECK(node.was(VmAction::abort_move) == is_by_guard);
    CHECK_MESSAGE(node.result().move == 0, "the target keeps its copy while the migration may run");
    node.fail_move(Cause::cancelled);
    if (is_by_guard) node.finish(VmAction::abort_move);
    node.move.destination = Target::ready;
    node.move.report_age = {};
    node.wait(1min);
    CHECK(node.result().move == 9);
    CHECK_FALSE(node.was(VmAction::shut_down));
    CHECK(std::ranges::count(node.done, VmAction::move) == 1);
}

TEST_CASE("moves: a migration whose answer is lost ends the move, and its pause is undone") {
    Source node;
    node.leave();
    node.run_state = RunState::paused;
    node.reconciler.done({.action = VmAction::move,
                          .uuid = web,
                          .error = ActionError{ActionError::Kind::unanswered, "gone"}},
                         node.now());
    node.holds = false;
    node.wait(1min);
    CHECK(node.done == Actions{VmAction::move, VmAction::abort_move, VmAction::resume});
    CHECK(node.result().why == "gone");
}

TEST_CASE("moves: a move that has waited for its turn outlives a late report of its target") {
    Source node;
    node.say(Goal::leave, 4, 1h);
    node.clock += 1min;
    node.say(Goal::leave, 4, 1h);
    node.move.destination = Target::silent;
    node.wait(3s);
    CHECK(node.result().move == 0);
}

TEST_CASE("moves: the release names the target, also after a restart of the guard") {
    Source node;
    node.run_state = RunState::paused;
    node.leave();
    REQUIRE(node.done == Actions{VmAction::move});
    node.reconciler = Reconciler(
        libvirt_xml(),
        *parse_records(to_text(VmRecords{{web, {4, RecordedState::leaving, "n3", true}}})));
    node.show();
    node.leave();
    CHECK(node.done.back() == VmAction::abort_move);
    node.run_state = RunState::migrated;
    node.finish(VmAction::abort_move);
    node.settle();
    CHECK(node.seen().state == wire::VmState::gone);
    CHECK(node.result() == wire::MoveEnd{web, 4, "n3", true});
}

TEST_CASE("moves: the ledger's word resumes a copy whose mark is missing; a paused one stays so") {
    for (const wire::MigratedIn arrived : {wire::MigratedIn::running, wire::MigratedIn::paused}) {
        GuardWorld node;
        node.run_state = RunState::paused;
        node.handover = Handover{4, false};
        node.adjust = [&](wire::DesiredVm& duty) { duty.migrated_in = arrived; };
        node.say(Goal::run, 5, 1h);
        node.settle();
        CHECK(node.done ==
              (arrived == wire::MigratedIn::running ? Actions{VmAction::resume} : Actions{}));
        if (arrived == wire::MigratedIn::running) continue;
        node.say(Goal::leave, 5, 1h);
        node.wait(20s);
        CHECK_MESSAGE(node.done.empty(), "QEMU would crash on its second migration");
    }
}

TEST_CASE("moves: a complete copy outlives a move that was called off too late") {
    for (const bool is_complete : {true, false}) {
        GuardWorld node;
        node.run_state = RunState::paused;
        node.handover = Handover{4, is_complete};
        node.say(Goal::foreign, 4, 1h);
        node.settle();
        CHECK(node.was(VmAction::destroy) == !is_complete);
    }
}

TEST_CASE("moves: a paused guest that may restart is resumed for its shutdown") {
    Source node;
    node.holds = false;
    node.run_state = RunState::paused;
    node.faults = {{wire::VmFault::What::needs_restart, "it has a host device", web}};
    node.wait(11s);
    node.leave();
    CHECK(node.done == Actions{VmAction::resume, VmAction::shut_down});
}

TEST_CASE(
    "moves: a stall delays the power-off for failed storage, and only its return cancels it") {
    LocalVm vm{.uuid = web,
               .desired = wire::DesiredVm{.goal = wire::VmGoal::leave, .ownership_index = 4}};
    vm.desired->move.request.cause = MoveCause::storage;
    vm.text.complete = true;
    vm.listed_at = at(1s);
    vm.record = VmRecord{4, RecordedState::started};
    vm.actual = ListedVm{.uuid = web, .run_state = ListedVm::RunState::io_error, .marked = true};
    vm.disk_fault = {web, wire::DiskFault::State::hung, "/srv", "reads hang"};
    const HostContext host{.driver = libvirt_xml(), .now = at(2s), .leased = true};
    CHECK(decide(vm, host).why == "it waits until each of its disks has answered");
    vm.disk_fault.reset();
    CHECK(decide(vm, host).why == "its move has failed: its storage answers again");
}

}  // namespace
}  // namespace inquest::vmguard::moves_test
