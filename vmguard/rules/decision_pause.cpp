// The rule for a guest whose node is cut off from the cluster, and may so be about to lose the VM.
//
// A storage cut stops the guest's writes, but the guest would keep its addresses and the storage
// that it mounts itself until the lease ends. So the guard pauses a guest that has lost its disks
// too. That proves nothing to other nodes: a paused guest counts as running.
#include "vmguard/rules/decision_parts.hpp"

namespace inquest::vmguard::rule {
namespace {

/// Why the guest must stand still; nullptr: it may run.
const char* why_pause(const LocalVm& vm, const HostContext& host) {
    if (!host.is_lease_enforced) return nullptr;
    // The next owner would start the VM from the agreed disks, and lose these writes. A renewal
    // does not show that this node reaches the ledger.
    if (vm.blockers.has_unknown_writes)
        return "the cluster does not know its new disks; it resumes when this node has told it";
    if (host.unrenewed_for < renewal_gap_max) return nullptr;
    // No storage cut frees such a VM.
    if (vm.desired->when_isolated == wire::WhenIsolated::keep_running ||
        vm.desired->drift == VmDrift::What::unreachable)
        return nullptr;
    if (!vm.has_lost_disks || host.unrenewed_for < host.condemn_after / 2) return nullptr;
    return "this node has lost its disks and the cluster; it resumes when the lease is renewed";
}

}  // namespace

Decision pause_if_cut_off(Decision decision, const LocalVm& vm, const HostContext& host) {
    const bool is_here = is_ours(*vm.desired) || may_inherit(*vm.desired);
    if (!is_here || !vm.is_active() || vm.is_desired_stale() || host.has_lost_lease() ||
        decision.action == VmAction::destroy ||
        (decision.action == VmAction::abort_move && !vm.pending.has(VmAction::abort_move)))
        return decision;
    const char* why = why_pause(vm, host);
    const bool is_pausing = vm.pending.has(VmAction::pause);
    const bool awaits_renewal = vm.paused_at && *vm.paused_at >= host.renewed_at;
    // The record must outlast a pause that waits for the storage, also one of an earlier guard.
    if (decision.record && decision.record->what == RecordedState::started &&
        (is_pausing || (vm.paused_at && vm.is_recorded(RecordedState::paused_by_guard) &&
                        (awaits_renewal || vm.has_lost_disks))))
        decision.record.reset();
    if (why != nullptr && vm.actual->run_state == RunState::running && !vm.actual->is_halted &&
        !vm.pending.has(VmAction::start)) {
        Decision pause{.state = decision.state, .why = why, .action = VmAction::pause};
        // A migration keeps its record, and the guard resumes the guest after one that has failed.
        if (is_ours(*vm.desired) && !vm.is_shared() && !vm.in<phase::Migrating>())
            pause.record = VmRecord{vm.desired->ownership_index, RecordedState::paused_by_guard};
        return pause;
    }
    if (decision.action == VmAction::resume && (why != nullptr || awaits_renewal || is_pausing)) {
        decision.action.reset();
        decision.check_images = false;
        decision.why = why != nullptr ? why : "it resumes when the lease is renewed";
    }
    return decision;
}

}  // namespace inquest::vmguard::rule
