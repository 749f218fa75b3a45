// The node to which a VM returns at its next start.
//
// That is its last owner, unless the VM could not start there. When hosts shut down one by one, the
// last of them ends up with all VMs. So a VM that a shutdown has handed on keeps its first node for
// as long as that is down.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// `no_member_id`: none is known. The member may have been removed since.
MemberId last_node_of(const ClusterState& state, const GuardedVm& vm);

/// The rules call this before they end or replace an ownership.
void note_last_node(const ClusterState& state, GuardedVm& vm);

}  // namespace inquest
