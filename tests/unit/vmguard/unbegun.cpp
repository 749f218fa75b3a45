// A node that cannot start a VM passes it on, but only if it knows that the VM has not begun.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::unbegun_test {
namespace {

using Goal = wire::VmGoal;

struct Obstructed : GuardWorld {
    explicit Obstructed(const VmRecords& before = {}) : GuardWorld(before) {
        probes = {"192.0.2.9"};
        life = SignOfLife{.text = "Ceph does not answer", .is_local = true};
        adjust = [](wire::DesiredVm& vm) { vm.next_node = "n3"; };
    }
    bool passes_on_within(Duration time) {
        say(Goal::run, 4, 1h);
        settle();
        wait(time);
        return std::ranges::count(reconciler.status(now()).failures,
                                  VmFailure::What::missing_prerequisite,
                                  &wire::VmFailureReport::what) > 0;
    }
};

TEST_CASE("unbegun: a local obstacle keeps no ownership") {
    Obstructed node;
    SUBCASE("Ceph is silent") {}
    SUBCASE("the hook stays untested") { node.hook.status = HookState::Status::untested; }
    CHECK_FALSE(node.passes_on_within(6s));
    CHECK(node.passes_on_within(3s));
    node.life.reset();
    node.wait(20s);
    node.say(Goal::stop, 4, 1h);
    node.settle();
    CHECK(node.seen().state == wire::VmState::gone);
    CHECK_FALSE(node.was(VmAction::start));
}

TEST_CASE("unbegun: the VM stays if no node is better, or if it may have begun") {
    Obstructed node;
    SUBCASE("no other node fits") { node.adjust = nullptr; }
    SUBCASE("it answers elsewhere") { node.life->is_local = false; }
    SUBCASE("a migration was permitted") {
        node.say(Goal::arrive, 3, 1h);
        REQUIRE_FALSE(node.reconciler.answer(
            {HookRequest::Operation::migrate, web, true, false, 3, 817}, node.now()));
    }
    SUBCASE("it has migrated in") {
        node.adjust = [](wire::DesiredVm& vm) {
            vm.next_node = "n3";
            vm.migrated_in = wire::MigratedIn::running;
        };
    }
    CHECK_FALSE(node.passes_on_within(20s));
}

TEST_CASE("unbegun: the start of an earlier guard counts") {
    Obstructed node(VmRecords{{web, VmRecord{4, RecordedState::started}}});
    CHECK_FALSE(node.passes_on_within(20s));
}

}  // namespace
}  // namespace inquest::vmguard::unbegun_test
