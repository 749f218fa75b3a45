// The rules for a hand-over: a live migration by a hypervisor that resumes the guest by itself.
//
// The owner's offer makes the destination a co-owner. The first of the two that releases the VM, or
// is fenced, leaves it to the other. A hand-over always ends with a new ownership, so a guard can
// tell its end from a ledger that has not seen its beginning. tests/model/handover.pml is the
// model.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

namespace inquest {

inline bool is_co_owner(const GuardedVm& vm, MemberId member) {
    return vm.co_owner && vm.co_owner->boot.member == member;
}

EntryRefusal check_handover(const ClusterState& state, const VmHandover& entry);
EntryRefusal hand_over(ClusterState& state, const VmHandover& entry);

/// Ends each hand-over of which one side is gone. Call it after every entry.
void settle_handovers(ClusterState& state);

}  // namespace inquest
