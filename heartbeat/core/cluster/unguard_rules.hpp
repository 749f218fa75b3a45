// The rules for a VM that leaves Inquest. Every node that has run it has a definition of it, and
// each of those could start a second copy. So one node keeps it, and the state remembers the others
// until they have removed theirs.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// While a boot owns the VM, only that boot may ask, and only its node may keep the VM.
EntryRefusal unguard(ClusterState& state, const VmUnguarded& entry);
EntryRefusal finish_unguard(ClusterState& state, const VmUnguardDone& entry);

/// Drops a removed member from the pending nodes of each unguarded VM.
void forget_in_unguarded(GuardedVms& vms, MemberId gone);

/// Such a VM cannot be unguarded yet: it may arrive on the target after its source was chosen to
/// keep it.
bool may_be_migrating(const ClusterState& state, const GuardedVm& vm);

bool is_pending(const UnguardedVm& vm, MemberId member);

}  // namespace inquest
