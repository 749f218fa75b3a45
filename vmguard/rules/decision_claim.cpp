// The rule for a VM that this node owns only for a QEMU that the guard has not started: that of a
// backup, whose guest Proxmox's Start resumes without a hook, or a guest that was found running.
#include "vmguard/rules/decision_parts.hpp"

namespace inquest::vmguard {
namespace {

/// The hook repeats its question several times a second.
constexpr Duration backup_asks_within = std::chrono::seconds(2);

bool awaits_backup(const LocalVm& vm, const HostContext& host) {
    return vm.backup_asked && host.now < after(*vm.backup_asked, backup_asks_within);
}

}  // namespace

/// The planner gives a VM that should run to the node that has its guest.
bool needs_claim(const LocalVm& vm, const HostContext& host) {
    if (!vm.desired || vm.desired->goal != wire::VmGoal::unowned || !host.leased ||
        host.shutdown_began)
        return false;
    if (!vm.is_active()) return awaits_backup(vm, host);
    const ListedVm& actual = *vm.actual;
    const bool executes = actual.run_state == ListedVm::RunState::running && actual.pid != 0 &&
                          !actual.is_silent && !actual.handover && vm.is_state_fresh();
    return actual.is_backup || (vm.desired->is_stopped && executes);
}

Decision rule::claimed(const LocalVm& vm, const HostContext& host) {
    if (host.has_lost_lease() || host.shutdown_began) return stop(vm, host);
    if (vm.is_active()) return no_action(vm, vm.actual->is_backup ? "it is being backed up" : "");
    if (!awaits_backup(vm, host)) return stop(vm, host);
    return {.why = "it is about to be backed up",
            .recheck_at = after(*vm.backup_asked, backup_asks_within)};
}

}  // namespace inquest::vmguard
