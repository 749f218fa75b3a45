// What is no crash of a VM: a person's action, a missing thing, and a hypervisor that is slow.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::no_crash_test {
namespace {

using End = ListedVm::End;
using Fault = wire::VmFault::What;
using RunState = ListedVm::RunState;
using Operation = HookRequest::Operation;
using Goal = wire::VmGoal;
using What = VmFailure::What;

struct Owner : GuardWorld {
    Owner() {
        say(Goal::run, 4, 1h);
        settle();
        done.clear();
    }
    void ends(End how) {
        run_state = RunState::off;
        end = how;
        settle();
    }
    std::vector<What> reports() const {
        std::vector<What> all;
        for (const auto& one : reconciler.status(now()).failures) all.push_back(one.what);
        return all;
    }
    bool admits(Operation operation) { return !reconciler.answer({operation, web, true}, now()); }
    bool finds(Fault what) const {
        return std::ranges::count(preflight.faults, what, &wire::VmFault::what) > 0;
    }
};

TEST_CASE("an event names the medium that a start has left out") {
    GuardWorld node;
    node.holds = true;
    node.say(wire::VmGoal::run, 4);
    node.settle();
    REQUIRE(node.was(VmAction::start));
    node.reconciler.done({.uuid = web, .missing_media = {"/a.iso"}}, node.now());
    const auto event = node.reconciler.status(node.now()).failures.at(0);
    CHECK(event.what == VmFailure::What::started);
    CHECK(event.why == "a drive is empty, because this node lacks /a.iso");
}

TEST_CASE("no crash: each end is reported as what it is, and the VM starts again") {
    for (const auto& [end, what] : {std::pair{End::unknown, What::crashed},
                                    {End::shut_down, What::shut_down},
                                    {End::destroyed, What::destroyed}}) {
        Owner node;
        node.ends(end);
        CHECK(node.reports() == std::vector{what});
        CHECK(node.done == std::vector{VmAction::start});
    }
}

TEST_CASE("no crash: a VM that a user of the hypervisor has stopped does not start again") {
    Owner node;
    node.is_start_waiting = true;
    node.ends(End::stopped);
    node.wait(2min);
    CHECK(node.reports() == std::vector{What::stopped});
    CHECK(node.done.empty());
}

TEST_CASE("no crash: a VM that is stopped during a drain is not released before the ledger knows") {
    Owner node;
    node.say(Goal::leave, 4, 1h);
    node.ends(End::stopped);
    CHECK(node.seen().state == wire::VmState::absent);
    node.duty.failures_acked = 1;
    node.say(Goal::stop, 4, 1h);
    node.settle();
    CHECK(node.seen().state == wire::VmState::gone);
}

TEST_CASE("no crash: a reboot by the hypervisor gets its start, and one that fails is finished") {
    Owner node;
    node.ends(End::rebooted);
    node.wait(10s);
    CHECK(node.reports() == std::vector{What::rebooted});
    CHECK(node.done.empty());
    SUBCASE("its start waits in the hook") {
        node.is_start_waiting = true;
        node.settle();
    }
    SUBCASE("its start never comes") { node.wait(25s); }
    CHECK(node.done == std::vector{VmAction::start});
}

TEST_CASE("no crash: a guest that the guard ends after its panic has crashed") {
    Owner node;
    node.end = End::destroyed;
    node.run_state = RunState::crashed;
    node.settle();
    CHECK(node.reports() == std::vector{What::crashed});
}

TEST_CASE("no crash: a guest that powers off during its backup boots in the same QEMU") {
    Owner node;
    node.has_backup = true;
    node.run_state = RunState::crashed;
    node.settle();
    CHECK(node.done == std::vector{VmAction::resume});
    CHECK(node.reports() == std::vector{What::shut_down});
}

TEST_CASE("no crash: a guest that panics during its backup boots in the same QEMU, and counts") {
    Owner node;
    SUBCASE("by default") {}
    SUBCASE("with stay-off") {
        node.adjust = [](wire::DesiredVm& duty) { duty.stays_off = true; };
        node.wait(1s);
    }
    node.has_backup = true;
    node.run_state = RunState::crashed;
    node.fault = ListedVm::Fault::panic;
    node.settle();
    CHECK(node.done == std::vector{VmAction::resume});
    CHECK(node.reports() == std::vector{What::crashed});
}

TEST_CASE("no crash: a panic during a backup counts once if a listing overtakes the reset") {
    Owner node;
    node.holds = node.has_backup = true;
    node.run_state = RunState::crashed;
    node.fault = ListedVm::Fault::panic;
    node.settle();
    node.run_state = RunState::running;
    node.fault = {};
    node.show();
    node.finish(VmAction::resume);
    node.settle();
    CHECK(node.reports() == std::vector{What::crashed});
}

TEST_CASE("no crash: a guest that has obeyed a stop during a long backup has had no power cut") {
    Owner node;
    node.adjust = [](wire::DesiredVm& duty) { duty.may_finish_backup = true; };
    node.say(Goal::stop, 4, 1h);
    node.settle();
    node.has_backup = true;
    node.run_state = RunState::crashed;
    node.end = End::shut_down;
    node.wait(10min);
    node.has_backup = false;
    node.settle();
    CHECK(node.seen().state == wire::VmState::gone);
    CHECK(node.seen().why.empty());
}

TEST_CASE("no crash: a stop leaves the QEMU to its backup, unless the cluster stops") {
    for (const bool may_finish : {true, false}) {
        Owner node;
        node.adjust = [&](wire::DesiredVm& duty) { duty.may_finish_backup = may_finish; };
        node.has_backup = true;
        node.run_state = RunState::crashed;
        node.say(Goal::stop, 4, 1h);
        node.wait(10min);
        CHECK(node.was(VmAction::destroy) == !may_finish);
        CHECK(node.seen().state == (may_finish ? wire::VmState::stopping : wire::VmState::gone));
    }
}

TEST_CASE("no crash: with stay-off the QEMU of a backup is left alone") {
    Owner node;
    node.adjust = [](wire::DesiredVm& duty) { duty.stays_off = true; };
    node.wait(1s);
    node.has_backup = true;
    node.run_state = RunState::crashed;
    node.wait(10min);
    CHECK(node.seen().state == wire::VmState::stopping);
    SUBCASE("the backup ends") {
        node.ends(End::shut_down);
        CHECK(node.reports() == std::vector{What::shut_down});
    }
    SUBCASE("a person starts the guest") {
        node.run_state = RunState::running;
        node.settle();
        CHECK(node.reports().empty());
    }
    CHECK(node.done.empty());
}

TEST_CASE("no crash: without a lease the QEMU of a backup ends, since Start could boot its guest") {
    Owner node;
    node.when_isolated = wire::WhenIsolated::pause;
    node.say(Goal::run, 4, 0s);
    node.has_backup = true;
    node.run_state = RunState::crashed;
    node.settle();
    CHECK(node.done == std::vector{VmAction::destroy});
}

TEST_CASE("no crash: a running VM keeps no saved memory of an earlier run") {
    Owner node;
    node.end = End::saved;
    node.settle(1);
    CHECK(node.done == std::vector{VmAction::mark});
}

TEST_CASE("no crash: with stay-off a shutdown waits for the ledger") {
    Owner node;
    node.adjust = [](wire::DesiredVm& duty) { duty.stays_off = true; };
    node.wait(1s);
    node.ends(End::shut_down);
    node.wait(1min);
    CHECK(node.done.empty());
}

TEST_CASE("no crash: a guest that obeys a button that was withdrawn is not reported") {
    Owner node;
    node.say(Goal::stop, 4, 1h);
    node.settle();
    node.say(Goal::run, 4, 1h);
    node.settle();
    node.ends(End::shut_down);
    CHECK(node.reports().empty());
    CHECK(node.was(VmAction::start));
}

TEST_CASE("no crash: the hook admits the one start of a revert on the owner") {
    Owner node;
    SUBCASE("before a listing has shown the end") {}
    SUBCASE("after it") { node.ends(End::reverted); }
    CHECK(node.admits(Operation::prepare));
    CHECK_FALSE(node.admits(Operation::prepare));
    CHECK(node.reconciler.status(node.now()).guests == RunningVms::some);
    node.run_state = RunState::running;
    node.wait(10s);
    CHECK(node.done.empty());
    CHECK(node.reports().empty());
}

TEST_CASE("no crash: saved memory is restored only under the ownership that saved it") {
    Owner node;
    CHECK_FALSE(node.admits(Operation::restore));
    node.ends(End::saved);
    REQUIRE(node.reports() == std::vector{What::saved});
    node.duty.failures_acked = 1;
    node.adjust = [](wire::DesiredVm& duty) { duty.is_saved = true; };
    node.wait(1min);
    CHECK(node.done.empty());
    CHECK(Owner(node).admits(Operation::restore));
    node.adjust = {};
    for (const std::uint64_t epoch : {4U, 6U}) {
        Owner again = node;
        again.say(Goal::run, epoch, 1h);
        again.settle();
        CHECK(again.done == std::vector{VmAction::start});
        CHECK(again.last.restores == (epoch == 4));
    }
}

TEST_CASE("no crash: a new ownership restores the memory that the ledger has on this node") {
    Owner node;
    node.ends(End::saved);
    node.duty.failures_acked = 1;
    node.adjust = [](wire::DesiredVm& duty) { duty.has_memory = true; };
    node.say(Goal::run, 6, 1h);
    node.settle();
    CHECK(node.done == std::vector{VmAction::start});
    CHECK(node.last.restores);
    CHECK(node.reports() == std::vector{What::started});
}

TEST_CASE("no crash: a guest that is restored paused is no longer hibernated") {
    Owner node;
    node.ends(End::saved);
    node.duty.failures_acked = 1;
    node.adjust = [](wire::DesiredVm& duty) { duty.has_memory = duty.is_saved = true; };
    node.wait(2s);
    REQUIRE(node.reports().empty());
    node.run_state = RunState::paused;
    node.end = {};
    node.wait(2s);
    CHECK(node.reports() == std::vector{What::started});
}

TEST_CASE("no crash: the backup of a stopped VM waits for its claim, which then ends") {
    GuardWorld node;
    node.duty.level = 5;
    const auto asks = [&] {
        return !node.reconciler.answer({.operation = Operation::backup, .uuid = web}, node.now());
    };
    node.faults = {{{wire::VmFault::What::other_disk, "a replica", web}}};
    node.say(Goal::unowned, 3, 1h);
    node.wait(2s);
    CHECK_FALSE(asks());
    CHECK(node.reconciler.status(node.now()).claims.empty());
    node.faults->clear();
    node.wait(15s);
    CHECK_FALSE(asks());
    CHECK(node.reconciler.status(node.now()).claims == std::vector{web});
    node.adjust = [](wire::DesiredVm& duty) { duty.is_claimed = true; };
    node.say(Goal::stop, 4, 1h);
    node.settle();
    CHECK(asks());
    node.wait(5s);
    CHECK(node.seen().state == wire::VmState::gone);
    CHECK_FALSE(asks());
}

TEST_CASE("no crash: a VM outside its nodes runs on, and is released when it ends") {
    Owner node;
    node.adjust = [](wire::DesiredVm& duty) { duty.is_allowed = false; };
    node.wait(5s);
    node.ends(End::unknown);
    CHECK(node.done.empty());
    CHECK(node.seen().state == wire::VmState::gone);
}

TEST_CASE("no crash: a VM whose guest has yet to execute is starting") {
    Owner node;
    node.clock += 1ms;
    Listing listing{.asked = node.now().now, .hook = node.hook};
    listing.vms.push_back({web, "web", RunState::running, true});
    listing.vms.back().is_halted = true;
    node.reconciler.receive_listing(listing, node.now());
    CHECK(node.seen().state == wire::VmState::starting);
    node.wait(2s);
    CHECK(node.seen().state == wire::VmState::running);
}

TEST_CASE("no crash: a VM outside its nodes finishes a reboot or a save where it is") {
    Owner node;
    node.adjust = [](wire::DesiredVm& duty) { duty.is_allowed = false; };
    node.wait(5s);
    SUBCASE("the start of a reboot waits in the hook") {
        node.is_start_waiting = true;
        node.ends(End::rebooted);
        node.wait(2s);
    }
    SUBCASE("that start never comes") {
        node.ends(End::rebooted);
        node.wait(35s);
    }
    SUBCASE("a person starts the saved VM") {
        node.ends(End::saved);
        node.duty.failures_acked = 1;
        node.wait(2s);
    }
    CHECK(node.was(VmAction::start));
}

TEST_CASE("no crash: a node rests after a start that lacked something, until that is back") {
    Owner node;
    node.holds = true;
    node.faults = {{Fault::no_link, "br0", web}};
    node.wait(11s);
    node.ends(End::destroyed);
    node.finish(VmAction::start, Error{"an error of unknown words"});
    CHECK(node.reports().back() == What::missing_prerequisite);
    node.say(Goal::unowned, 4, 1h);
    node.wait(20s);
    CHECK(node.finds(Fault::backing_off));
    node.faults->clear();
    node.wait(4s);
    CHECK(node.preflight.faults.empty());
}

TEST_CASE("no crash: an examination that hangs is a finding, until a later one has answered") {
    Owner node;
    node.faults.reset();
    node.wait(25s);
    CHECK(node.finds(Fault::no_answer));
    CHECK(node.preflight.faults.at(0).remedy == "check this node's storage");
    for (std::uint64_t number = 2; number < 5; ++number)
        node.reconciler.examined(number, wire::Preflight{}, node.now());
    node.wait(1s);
    CHECK_FALSE(node.finds(Fault::no_answer));
}

TEST_CASE("no crash: an examination that never ends is followed by another") {
    Owner node;
    node.faults.reset();
    node.wait(25s);
    REQUIRE(node.finds(Fault::no_answer));
    node.faults.emplace();
    node.wait(25s);
    CHECK_FALSE(node.finds(Fault::no_answer));
}

TEST_CASE("no crash: a call that overruns makes the VM unknown, and holds its release") {
    Owner node;
    node.holds = true;
    node.say(Goal::stop, 4, 1h);
    node.wait(31s);
    CHECK(node.seen().state == wire::VmState::unknown);
    node.ends(End::shut_down);
    CHECK(node.seen().state == wire::VmState::unknown);
    node.finish(VmAction::shut_down);
    node.settle();
    CHECK(node.seen().state == wire::VmState::gone);
}

}  // namespace
}  // namespace inquest::vmguard::no_crash_test
