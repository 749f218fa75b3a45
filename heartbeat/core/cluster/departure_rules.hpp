// Remembers orderly shutdowns. A goodbye reaches only the daemons that run at that time, so without
// this record a node that stays off at the cluster's next start would count as failed.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

EntryRefusal set_shutdown(ClusterState& state, const ShutdownSet& entry);
/// True if the ledger would accept that report.
bool is_shutdown_news(const ClusterState& state, const ShutdownSet& entry);

/// True if a shutdown explains the member's silence, and no VM needs a proof of it.
bool has_departed(const ClusterState& state, const AgreedMember& member);

}  // namespace inquest
