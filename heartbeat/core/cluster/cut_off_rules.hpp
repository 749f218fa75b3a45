// What may follow the receipt `storage_cut`, from cluster level 5 on.
//
// That receipt ends the fencing, and leaves the machine on. But the node may have moved a VM to
// another storage before the cut, and that VM needs the node off (vmguard/rules/disk_note.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// The condemned machine may not know of the plan that has ended a VM's `keep-running`.
bool may_keep_running_behind_cut(const ClusterState& state, const AgreedMember& member);

/// True if the node is only cut off, and one of its fence levels can power it off.
bool can_power_off_after_cut(const ClusterState& state, const AgreedMember& member);

/// True if the owner of a VM that waits for the node may ask for a better proof. It does so with a
/// HoldSet that names no hold.
bool may_resume_fencing(const ClusterState& state, const AgreedMember& member);

/// Takes the receipt back, as after a cut that has not covered all VMs: another fence level, the
/// watchdog or the node's own word may follow. The cut stays, and the VMs that it has freed stay
/// free.
void resume_fencing(ClusterState& state, AgreedMember& member);

}  // namespace inquest
