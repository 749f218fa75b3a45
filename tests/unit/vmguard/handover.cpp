// Both guards of a migration whose hypervisor resumes the guest by itself.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::handover_test {
namespace {

using Goal = wire::VmGoal;
using RunState = ListedVm::RunState;
using wire::Sharing;

std::optional<HandoverStep> step_of(const GuardWorld& node) {
    const auto reports = node.reconciler.status(node.now()).handovers;
    return reports.empty() ? std::nullopt : std::optional(reports.front().step);
}

bool admits_migration(GuardWorld& node) {
    HookRequest request{HookRequest::Operation::migrate, web, true, false, 4, 1, true, true};
    if (node.reconciler.answer(request, node.now())) return false;
    request.operation = HookRequest::Operation::prepare;
    return !node.reconciler.answer(request, node.now());
}

GuardWorld source(bool is_external = false) {
    GuardWorld node;
    node.say(Goal::run, 4, 1h);
    node.settle();
    node.holds = true;
    node.done.clear();
    node.move = {.request = {.index = 9, .is_live_only = true, .is_external = is_external},
                 .timeout = 5s};
    node.say(Goal::leave, 4, 1h);
    node.settle();
    REQUIRE(node.done == std::vector{VmAction::move});
    node.needs_co_owner = true;
    return node;
}

GuardWorld co_owner() {
    GuardWorld node;
    node.sharing = Sharing::shared;
    node.say(Goal::arrive, 4, 1h);
    node.settle();
    return node;
}

TEST_CASE("hand-over: the source records its offer before it makes it") {
    GuardWorld node = source();
    node.records_fail = true;
    node.settle();
    CHECK_FALSE(step_of(node));
    node.records_fail = false;
    node.wait(2s);
    CHECK(step_of(node) == HandoverStep::offer);
}

TEST_CASE("hand-over: a user's migration has no time limit") {
    for (const bool is_external : {false, true}) {
        GuardWorld node = source(is_external);
        node.wait(10s);
        CHECK(node.was(VmAction::abort_move) != is_external);
    }
}

TEST_CASE("hand-over: after a failure the source resumes the guest only as its sole owner") {
    GuardWorld node = source();
    node.settle();
    node.needs_co_owner = false;
    node.run_state = RunState::paused;
    node.interrupted = true;
    node.finish(VmAction::move, Error{"killed"});
    node.wait(20s);
    CHECK(step_of(node) == HandoverStep::recall);
    CHECK_FALSE(node.was(VmAction::resume));
    node.say(Goal::leave, 5, 1h);
    node.settle();
    node.interrupted = false;
    node.finish(VmAction::resume);
    node.settle();
    CHECK(node.done == std::vector{VmAction::move, VmAction::resume});
    const auto ends = node.reconciler.status(node.now()).moves;
    REQUIRE(ends.size() == 1);
    CHECK(ends[0].why == "killed");
}

TEST_CASE("hand-over: a guest that is stopped during its switch-over shuts down cleanly") {
    GuardWorld node = source();
    node.settle();
    node.needs_co_owner = false;
    node.run_state = RunState::paused;
    node.interrupted = true;
    node.finish(VmAction::move, Error{"aborted"});
    node.holds = false;
    node.say(Goal::stop, 4, 1h);
    node.wait(5s);
    CHECK(node.done == std::vector{VmAction::move});
    node.say(Goal::stop, 5, 1h);
    node.settle();
    CHECK(node.done == std::vector{VmAction::move, VmAction::resume, VmAction::shut_down});
}

TEST_CASE("hand-over: a guest that has arrived follows its policy on isolation") {
    GuardWorld node = co_owner();
    node.when_isolated = wire::WhenIsolated::pause;
    node.run_state = RunState::running;
    node.say(Goal::arrive, 4, 0s);
    node.settle();
    CHECK(node.done == std::vector{VmAction::pause});
}

TEST_CASE("hand-over: a guest that a user stops on the co-owner stays off") {
    GuardWorld node = co_owner();
    node.run_state = RunState::running;
    node.wait(1s);
    node.run_state = RunState::off;
    node.end = ListedVm::End::stopped;
    node.wait(2s);
    node.sharing = Sharing::none;
    node.say(Goal::run, 5, 1h);
    node.wait(2s);
    CHECK(node.done.empty());
    const auto reports = node.reconciler.status(node.now()).failures;
    REQUIRE(reports.size() == 1);
    CHECK(reports[0].what == VmFailure::What::stopped);
}

TEST_CASE("hand-over: a new guard with a stale ledger releases an offered VM, and starts nothing") {
    GuardWorld node(*parse_records(to_text(VmRecords{{web, {4, RecordedState::shared, "n3"}}})));
    node.say(Goal::run, 4, 1h);
    node.wait(5s);
    CHECK_FALSE(node.was(VmAction::start));
    CHECK_FALSE(step_of(node));
    CHECK(node.seen().state == wire::VmState::gone);
}

TEST_CASE("hand-over: only a co-owner with a lease admits the migration") {
    GuardWorld node = co_owner();
    REQUIRE(admits_migration(node));
    CHECK_MESSAGE(node.reconciler.status(node.now()).guests == RunningVms::some,
                  "the admitted QEMU counts for the watchdog");
    Duration lease = 1h;
    SUBCASE("before the offer") { node.sharing = Sharing::none; }
    SUBCASE("after the recall") { node.sharing = Sharing::recalled; }
    SUBCASE("condemned") { node.duty.condemned = true; }
    SUBCASE("without a lease") { lease = {}; }
    node.say(Goal::arrive, 4, lease);
    CHECK_FALSE(admits_migration(node));
}

TEST_CASE("hand-over: a co-owner lets the guest run for as long as it has a lease") {
    GuardWorld node = co_owner();
    node.run_state = RunState::running;
    node.wait(5s);
    CHECK(node.done.empty());
    node.say(Goal::arrive, 4, 0s);
    node.settle();
    CHECK(node.done == std::vector{VmAction::destroy});
}

TEST_CASE("hand-over: a co-owner releases the VM after its writes and its record, for good") {
    GuardWorld node = co_owner();
    node.run_state = RunState::paused;
    node.settle();
    node.sharing = Sharing::recalled;
    SUBCASE("a write is left") { node.pending_writes = Error{"a write hangs"}; }
    SUBCASE("the record fails") { node.records_fail = true; }
    node.wait(3s);
    CHECK(node.done == std::vector{VmAction::destroy});
    CHECK_FALSE(step_of(node));
    node.pending_writes.reset();
    node.records_fail = false;
    node.wait(5s);
    CHECK(step_of(node) == HandoverStep::release);
    node.sharing = Sharing::shared;
    node.wait(1s);
    CHECK_FALSE(admits_migration(node));
}

}  // namespace
}  // namespace inquest::vmguard::handover_test
