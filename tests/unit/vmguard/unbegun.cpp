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
    void ask_hook(HookRequest::Operation operation) {
        REQUIRE_FALSE(reconciler.answer({operation, web, true, false, 3, 817}, now()));
    }
    void list_copy_and_its_end() {
        run_state = ListedVm::RunState::paused;
        settle();
        run_state.reset();
        settle();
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

TEST_CASE("unbegun: a target that is unfit for a while does not restart the whole wait") {
    Obstructed node;
    CHECK_FALSE(node.passes_on_within(6s));
    const auto with_target = node.adjust;
    node.adjust = nullptr;
    CHECK_FALSE(node.passes_on_within(10s));
    node.adjust = with_target;
    CHECK_FALSE(node.passes_on_within(1s));
    CHECK(node.passes_on_within(3s));
}

TEST_CASE("unbegun: the VM stays if no node is better, or if it may have begun") {
    Obstructed node;
    SUBCASE("no other node fits") { node.adjust = nullptr; }
    SUBCASE("it answers elsewhere") { node.life->is_local = false; }
    SUBCASE("a migration was permitted") {
        node.say(Goal::arrive, 3, 1h);
        node.ask_hook(HookRequest::Operation::migrate);
        SUBCASE("and has not asked again") {}
        SUBCASE("and admitted") { node.ask_hook(HookRequest::Operation::prepare); }
        SUBCASE("while an older copy ended") { node.list_copy_and_its_end(); }
        SUBCASE("and the listing of an older copy comes late") {
            node.clock += 1ms;
            Listing late{.asked = node.now().now, .hook = node.hook};
            late.vms.push_back({web, "web", ListedVm::RunState::paused, true});
            node.clock += 1ms;
            node.ask_hook(HookRequest::Operation::prepare);
            node.reconciler.receive_listing(late, node.now());
            node.settle();
        }
    }
    SUBCASE("it has migrated in") {
        node.adjust = [](wire::DesiredVm& vm) {
            vm.next_node = "n3";
            vm.migrated_in = wire::MigratedIn::running;
        };
    }
    CHECK_FALSE(node.passes_on_within(20s));
}

TEST_CASE("unbegun: an incoming copy counts until it and its writes have ended") {
    Obstructed node;
    SUBCASE("on a target") {}
    SUBCASE("on a co-owner") { node.sharing = wire::Sharing::shared; }
    node.say(Goal::arrive, 3, 1h);
    node.ask_hook(HookRequest::Operation::migrate);
    node.ask_hook(HookRequest::Operation::prepare);
    node.pending_writes = Error{"its storage holds writes"};
    node.list_copy_and_its_end();
    node.sharing = wire::Sharing::none;
    CHECK_FALSE(node.passes_on_within(20s));
    node.pending_writes.reset();
    CHECK(node.passes_on_within(12s));
    CHECK_FALSE(node.was(VmAction::start));
}

TEST_CASE("unbegun: the start of an earlier guard counts") {
    Obstructed node(VmRecords{{web, VmRecord{4, RecordedState::started}}});
    CHECK_FALSE(node.passes_on_within(20s));
}

}  // namespace
}  // namespace inquest::vmguard::unbegun_test
