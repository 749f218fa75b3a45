// A hibernated VM stays with the node that has its saved memory, also while that node does not own
// it: through a stop, maintenance and a reboot. No other node may own the VM meanwhile, so its
// disks still match that memory. These rules count from level 5 on.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// The node that has the VM's memory. `no_member_id`: none was saved, or that node is lost.
MemberId memory_node(const ClusterState& state, const GuardedVm& vm);

/// True if its memory is saved, and no start has been requested since.
bool is_hibernated(const ClusterState& state, const GuardedVm& vm);

/// True if it is hibernated at level 5 or later. No drain or recovery moves it.
bool keeps_sleeping(const ClusterState& state, const GuardedVm& vm);

/// At the rise to level 5: records the memory that owners have saved before.
void adopt_saved_memory(ClusterState& state);

}  // namespace inquest
