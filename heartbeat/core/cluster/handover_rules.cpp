#include "heartbeat/core/cluster/handover_rules.hpp"

#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

namespace inquest {
namespace {

EntryRefusal check_offer(const ClusterState& state, const GuardedVm& vm, const VmHandover& offer) {
    if (offer.task.size() > vm_failure_why_bytes_max) return EntryRefusal::malformed;
    const bool is_wanted =
        is_move_under_way(state, vm) && vm.move.index == offer.move && !vm.move.is_cancelled;
    if (vm.co_owner || !is_wanted) return EntryRefusal::already;
    return check_owner(state, vm, vm.destination, HasCopy::yes);
}

/// The new epoch also voids an offer that is still on its way.
void renew_ownership(const ClusterState& state, GuardedVm& vm) {
    vm.co_owner.reset();
    vm.owner->index = state.index;
    vm.epoch += 1;
}

/// After a recall the owner's guard decides whether it tries the move again.
void drop_co_owner(const ClusterState& state, GuardedVm& vm) {
    if (!vm.co_owner->is_recalled && is_co_owner(vm, vm.destination))
        end_move(state, vm, FailedMove::Cause::error, "its destination was lost");
    renew_ownership(state, vm);
}

/// The planner has not timed a start on the heir. So a VM with `--after` keeps the heir as a failed
/// target, unless the guest is known to have arrived, or restarts for its move.
void inherit(const ClusterState& state, GuardedVm& vm, const VmOwner& heir) {
    const bool has_arrived = vm.last_migration && vm.last_migration->epoch == vm.epoch;
    const bool is_failover = !vm.is_released || vm.move.cause == MoveCause::storage;
    begin_ownership(state, vm, heir);
    if (state.level >= 4 && is_failover && !has_arrived &&
        !service_options(vm.settings).after.empty())
        vm.failed_targets = {heir.member};
}

}  // namespace

EntryRefusal check_handover(const ClusterState& state, const VmHandover& entry) {
    const GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return EntryRefusal::no_vm;
    if (entry.step == HandoverStep::release) {
        const bool is_from_co_owner = is_co_owner(*vm, entry.member) && vm->epoch == entry.epoch &&
                                      vm->co_owner->boot.incarnation == entry.incarnation;
        return is_from_co_owner ? EntryRefusal::none : EntryRefusal::not_owner;
    }
    if (!is_from_owner(*vm, entry) || !is_owned(state, *vm)) return EntryRefusal::not_owner;
    if (entry.step == HandoverStep::offer) return check_offer(state, *vm, entry);
    return vm->co_owner && vm->co_owner->is_recalled ? EntryRefusal::already : EntryRefusal::none;
}

EntryRefusal hand_over(ClusterState& state, const VmHandover& entry) {
    if (const EntryRefusal refusal = check_handover(state, entry); refusal != EntryRefusal::none)
        return refusal;
    GuardedVm& vm = *state.vms.vm(entry.uuid);
    if (entry.step == HandoverStep::offer) {
        const AgreedMember& to = *state.member(vm.destination);
        vm.co_owner = CoOwner{{to.id, to.incarnation, to.boot_tag, state.index}};
    } else if (entry.step == HandoverStep::release) {
        drop_co_owner(state, vm);
    } else if (vm.co_owner) {
        vm.co_owner->is_recalled = true;
    } else {
        renew_ownership(state, vm);
    }
    return EntryRefusal::none;
}

void settle_handovers(ClusterState& state) {
    for (GuardedVm& vm : state.vms.list) {
        if (!vm.co_owner) continue;
        const VmOwner boot = vm.co_owner->boot;
        // Only `recover-quorum` removes a co-owner, on the administrator's word that it is off.
        const bool is_gone =
            state.member(boot.member) == nullptr || is_boot_fenced(state, boot, vm);
        if (is_owned(state, vm)) {
            if (is_gone) drop_co_owner(state, vm);
            continue;
        }
        vm.co_owner.reset();
        if (!is_gone) inherit(state, vm, boot);
    }
}

}  // namespace inquest
