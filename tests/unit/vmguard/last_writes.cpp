// A VM whose process is gone counts as running until its writes have ended.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::last_writes_test {
namespace {

using RunState = ListedVm::RunState;
using Goal = wire::VmGoal;
using State = wire::VmState;

constexpr const char* held = "a write to /dev/san/web is under way";

GuardWorld running() {
    GuardWorld node;
    node.say(Goal::run, 4, 1h);
    node.settle();
    REQUIRE(node.seen().state == State::running);
    node.done.clear();
    return node;
}

void check_that_it_counts(const GuardWorld& node) {
    CHECK(node.reconciler.status(node.now()).guests == RunningVms::some);
    CHECK(node.seen().state == State::stopping);
    CHECK(node.seen().why.starts_with("its process is gone, but "));
    CHECK_FALSE(node.was(VmAction::start));
}

void let_writes_end(GuardWorld& node) {
    node.pending_writes.reset();
    node.write_check_hangs = false;
    node.settle(100);
}

}  // namespace

TEST_CASE("last writes: a VM that was killed is not released before they have ended") {
    GuardWorld node = running();
    node.pending_writes = domain::held_by_kernel(held);
    node.say(Goal::stop, 4, 0s);
    node.settle(100);
    REQUIRE(node.done == std::vector{VmAction::destroy});
    check_that_it_counts(node);
    CHECK(node.seen().why.ends_with(held));
    node.reconciler.lose_daemon();
    CHECK_FALSE(node.reconciler.is_idle());

    let_writes_end(node);
    CHECK(node.seen().state == State::gone);
    CHECK(node.reconciler.is_idle());
}

TEST_CASE("last writes: a VM that has crashed is not started again before") {
    GuardWorld node = running();
    node.pending_writes = domain::held_by_kernel(held);
    node.run_state = RunState::off;
    node.settle(100);
    check_that_it_counts(node);
    let_writes_end(node);
    CHECK(node.was(VmAction::start));
}

TEST_CASE("last writes: a VM that another node keeps is not undefined before") {
    GuardWorld node = running();
    node.pending_writes = domain::held_by_kernel(held);
    node.run_state = RunState::off;
    node.settle(100);
    node.duty.vms.clear();
    node.duty.unguardings = {{web, 17, "web", "n2", ""}};
    node.reconciler.receive(node.duty, node.now());
    node.settle(100);
    CHECK_FALSE(node.was(VmAction::undefine));
    let_writes_end(node);
    CHECK(node.was(VmAction::undefine));
}

TEST_CASE("last writes: those that the kernel holds for long count as hung storage") {
    GuardWorld node = running();
    node.pending_writes = domain::held_by_kernel(held);
    node.run_state = RunState::off;
    std::size_t expected = 0;
    SUBCASE("of a VM that is to run") { expected = 1; }
    SUBCASE("not of one that is to stop") { node.say(Goal::stop, 4, 1h); }
    SUBCASE("and a check that hangs") {
        node.write_check_hangs = true;
        expected = 1;
    }
    SUBCASE("not a mount") { node.pending_writes = Error{"/dev/rbd0 is still mounted"}; }
    const Instant ended = node.now().now;
    const auto faults_after = [&](Duration time) {
        while (node.now().now < ended + node.duty.storage_timeout + time) node.settle();
        return node.reconciler.status(node.now()).disk_faults;
    };
    CHECK(faults_after(17s).empty());
    const auto faults = faults_after(23s);
    CHECK(faults.size() == expected);
    for (const wire::DiskFault& fault : faults) CHECK(fault.state == wire::DiskFault::State::hung);
    if (node.write_check_hangs) node.reconciler.checked_writes(web, std::nullopt, node.now());
    let_writes_end(node);
    CHECK(faults_after(24s).empty());
}

TEST_CASE("last writes: a check that hangs proves nothing, and is not repeated") {
    GuardWorld node = running();
    node.write_check_hangs = true;
    node.run_state = RunState::off;
    node.settle(300);
    check_that_it_counts(node);
    CHECK(node.write_checks == 1);
}

TEST_CASE("last writes: a check says nothing of a process that began after it") {
    GuardWorld node;
    node.write_check_hangs = true;
    node.say(Goal::foreign, 4, 1h);
    for (int copy = 0; copy < 2; ++copy) {
        node.run_state = RunState::running;
        node.settle();
    }
    node.reconciler.checked_writes(web, std::nullopt, node.now());
    node.settle();
    check_that_it_counts(node);
    CHECK(node.write_checks == 2);
}

TEST_CASE("last writes: a VM that has vanished while no guard ran is checked") {
    GuardWorld node;
    SUBCASE("by the note of any release") {
        node.reconciler = Reconciler(libvirt_xml(), {{web, {4, RecordedState::started}}});
        node.say(Goal::stop, 4, 1h);
    }
    SUBCASE("by the record of its open disks") {
        node.reconciler = Reconciler(libvirt_xml(), {}, 1s, {}, {web});
        node.say(Goal::foreign, 4, 1h);
    }
    node.pending_writes = domain::held_by_kernel(held);
    node.settle();
    check_that_it_counts(node);
    let_writes_end(node);
    CHECK(node.reconciler.status(node.now()).guests == RunningVms::none);
}

TEST_CASE("last writes: a VM that begins and ends between two listings is checked") {
    GuardWorld node;
    node.holds = true;
    node.blind = true;
    node.say(Goal::run, 4, 1h);
    node.settle();
    node.finish(VmAction::start);
    node.done.clear();
    node.run_state = RunState::off;
    node.pending_writes = domain::held_by_kernel(held);
    node.settle();
    check_that_it_counts(node);
}

TEST_CASE("last writes: a target admits no migration beside them") {
    GuardWorld node;
    node.reconciler = Reconciler(libvirt_xml(), {}, 1s, {}, {web});
    node.pending_writes = domain::held_by_kernel(held);
    node.say(Goal::arrive, 4, 1h);
    node.settle();
    using Operation = HookRequest::Operation;
    node.reconciler.answer({Operation::migrate, web, true, false, 4, 7}, node.now());
    CHECK(node.reconciler.answer({Operation::prepare, web, true, false, 4, 7}, node.now())
              .value()
              .message.ends_with(held));
}

TEST_CASE("last writes: a live migration has flushed them, and waits for no check") {
    GuardWorld node = running();
    node.write_check_hangs = true;
    node.say(Goal::leave, 4, 1h);
    node.settle();
    CHECK(node.seen().state == State::gone);
    CHECK(node.write_checks == 0);
}

}  // namespace inquest::vmguard::last_writes_test
