// The guard on a node whose hypervisor may not ask the hook.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::hook_proof_test {

TEST_CASE("hook: a start waits for the test") {
    GuardWorld node;
    node.hook = {HookState::Status::untested};
    node.say(wire::VmGoal::run, 4);
    node.settle();
    CHECK_FALSE(node.was(VmAction::start));
    CHECK(node.reconciler.status(node.now()).error == "the hook is not proven");
    node.hook = {};
    node.settle();
    CHECK(node.was(VmAction::start));
}

TEST_CASE("hook: after a failed test a guest runs on, and is released when it has ended") {
    GuardWorld node;
    node.say(wire::VmGoal::run, 4);
    node.settle();
    node.done.clear();
    node.hook = {HookState::Status::failed, "reload it"};
    node.settle();
    const wire::GuardStatus presence = node.reconciler.status(node.now());
    CHECK(presence.guests == RunningVms::some);
    CHECK(presence.error == "the hook is not proven: reload it");
    CHECK(presence.disk_report.remarks.at(0).what == wire::VmRemark::What::no_hook);
    node.run_state = ListedVm::RunState::off;
    node.settle();
    CHECK(node.done.empty());
    CHECK(node.seen().state == wire::VmState::gone);
}

}  // namespace inquest::vmguard::hook_proof_test
