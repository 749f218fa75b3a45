// The rules for a node that lifts its own storage cut. It commits that first, so the cluster knows
// of every order "on" that could undo a later cut.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string_view>

namespace inquest {

/// Refused while the node is condemned, or has not applied the loss of a VM.
EntryRefusal begin_unfencing(ClusterState& state, const UnfencingBegun& begun);
/// Closes an unfencing, or an "off" against an earlier boot.
EntryRefusal end_order(ClusterState& state, const OrderEnded& ended);

/// True while that device may still restore the member's access.
bool is_unfencing(const AgreedMember& member, std::string_view device);

}  // namespace inquest
