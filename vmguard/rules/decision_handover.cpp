// The rules for the two sides of a hand-over (heartbeat/core/cluster/handover_rules.hpp). Only the
// hypervisor's migration lets the guest run meanwhile: neither guard starts or resumes it.
#include "vmguard/rules/decision_parts.hpp"

namespace inquest::vmguard::rule {
namespace {

/// The back end lists a copy as crashed if the guest may have run on the destination.
bool has_stayed(const LocalVm& vm) {
    return vm.is_state_fresh() && vm.is_active() && !vm.pending.has(VmAction::move) &&
           !vm.actual->needs_co_owner && vm.actual->run_state != RunState::crashed;
}

Decision give_back(const LocalVm& vm, const HostContext& host) {
    if (vm.is_active()) return power_off("its migration to this node has failed");
    if (vm.might_be_active()) return not_listed_yet(vm, host);
    Decision decision = no_action(vm, "");
    decision.record = VmRecord{vm.desired->ownership_index, RecordedState::ended};
    if (vm.has_ended(vm.desired->ownership_index)) decision.handover = HandoverStep::release;
    return decision;
}

}  // namespace

std::string unsettled_text(const LocalVm& vm) {
    const std::string& node = (vm.pending_record ? vm.pending_record : vm.record)->to_node;
    return node + " may have a copy from a failed migration, and has to release it or be fenced";
}

void add_offer(Decision& decision, const LocalVm& vm) {
    if (!vm.actual || !vm.actual->needs_co_owner) return;
    if (vm.is_recorded(RecordedState::leaving)) {
        decision.record = vm.record;
        decision.record->what = RecordedState::shared;
    }
    if (vm.is_recorded(RecordedState::shared) && vm.desired->sharing == wire::Sharing::none)
        decision.handover = HandoverStep::offer;
}

Decision while_shared(Decision decision, const LocalVm& vm, const VmContext& context) {
    // The guest may run on the co-owner, and a recall would end it there.
    if (!vm.might_be_active())
        return context.awaits_ledger ? no_action(vm, "it waits for inquestd") : release(vm);
    if (decision.action == VmAction::resume && vm.actual->run_state == RunState::paused) {
        decision.action.reset();
        decision.why = unsettled_text(vm);
    }
    // The back end lists a guest that the guard has paused as interrupted.
    decision.record.reset();
    if (has_stayed(vm) && vm.desired->sharing != wire::Sharing::recalled)
        decision.handover = HandoverStep::recall;
    return decision;
}

Decision as_co_owner(const LocalVm& vm, const HostContext& host) {
    if (vm.desired->sharing == wire::Sharing::recalled || vm.is_ending(vm.desired->ownership_index))
        return give_back(vm, host);
    if (!vm.is_active()) return no_action(vm, "");
    if (host.has_lost_lease()) {
        // The hypervisor could resume a copy that has not run yet.
        Decision decision =
            vm.actual->handover ? power_off("there is no lease") : on_lease_lost(vm);
        decision.record.reset();
        return decision;
    }
    const bool runs = vm.actual->run_state == RunState::running;
    return no_action(vm, runs ? "it has migrated in" : "it is migrating in");
}

}  // namespace inquest::vmguard::rule
