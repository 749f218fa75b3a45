// The guard of a node whose storage is not back yet, or has only just returned.
#include "heartbeat/base/service/clocks.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/proxmox/context.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::coming_back_test {

TEST_CASE("coming back: without a lease only a current ledger hands a guest back to Proxmox") {
    proxmox::Context context([](const std::string&) {});
    CHECK_FALSE(context.may_unmark());
    wire::DesiredState desired;
    desired.lease = {read_clocks().reading(), 0s};
    desired.may_unmark = true;
    context.update_from(desired);
    CHECK_FALSE(context.has_lease());
    CHECK(context.may_unmark());
    SUBCASE("the ledger lags") { desired.may_unmark = false; }
    SUBCASE("inquestd has fallen silent") { desired.lease.read.now -= 4s; }
    context.update_from(desired);
    CHECK_FALSE(context.may_unmark());
}

TEST_CASE("coming back: an unguard takes effect in libvirt without a lease") {
    GuardWorld node;
    node.run_state = ListedVm::RunState::off;
    node.say(wire::VmGoal::unowned, 4, 0s);
    node.settle();
    node.duty.vms.clear();
    node.duty.unguardings = {{.uuid = web, .index = 9, .keep_node = "n1"}};
    node.reconciler.receive(node.duty, node.now());
    node.settle();
    CHECK(node.was(VmAction::finish_unguard));
}

TEST_CASE("coming back: the hook names the cut that holds a VM") {
    GuardWorld node;
    node.adjust = [](wire::DesiredVm& vm) { vm.start_obstacle = "ceph has cut it off"; };
    node.say(wire::VmGoal::unowned, 4, 0s);
    node.settle();
    const auto refusal =
        node.reconciler.answer({HookRequest::Operation::prepare, web, true}, node.now());
    CHECK(message_or_empty(refusal) == "this node cannot run it yet: ceph has cut it off");
}

TEST_CASE("coming back: a start that fails just after the storage's return uses no restart") {
    using What = VmFailure::What;
    const auto failure_after = [](Duration since_return) {
        GuardWorld node;
        node.say(wire::VmGoal::unowned, 3, 1h);
        node.wait(5s);
        node.reconciler.located(web, {{"san", "/dev/san/web"}});
        std::vector<domain::DiskProbe> open;
        for (Duration time = -15s; time < since_return; time += 1s) {
            node.clock += 1s;
            node.show();
            for (const domain::DiskProbe& read : node.step().disk_reads) open.push_back(read);
            if (time < 0s) continue;
            for (const domain::DiskProbe& read : std::exchange(open, {}))
                node.reconciler.read_disk(read, {domain::DiskRead::Outcome::good}, node.now());
        }
        node.holds = true;
        node.say(wire::VmGoal::run, 4, 1h);
        node.settle();
        REQUIRE(node.was(VmAction::start));
        node.finish(VmAction::start, Error{"QEMU has exited"});
        return node.reconciler.status(node.now()).failures.at(0).what;
    };
    CHECK(failure_after(30s) == What::missing_prerequisite);
    CHECK(failure_after(70s) == What::start_failed);
}

}  // namespace inquest::vmguard::coming_back_test
