// The rule for a member's new boot, which is a receipt for its previous one. A refusal may leave
// the state half changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// Ends the condemnation of the previous boot, and frees its VMs. Refused while they may still run:
/// on the same kernel, or on another machine.
EntryRefusal begin_incarnation(ClusterState& state, const IncarnationBegun& begun);

}  // namespace inquest
