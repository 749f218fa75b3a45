// Keeps the times of a host's last failures. A power-on, a failback and a fencing for lost storage
// wait by them.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/lists.hpp"

namespace inquest {

/// Records the member's current condemnation as a failure, once.
inline void count_failure(const ClusterState& state, AgreedMember& member) {
    const Condemnation& current = *member.condemnation;
    const bool is_manual = !current.requested_by.empty() && current.cause != Cause::lost_storage;
    const bool is_known =
        !member.failures.empty() && member.failures.back() == current.wall_seconds;
    if (state.level < 3 || is_manual || is_known || member.departure == Departure::announced)
        return;
    member.failures.push_back(current.wall_seconds);
    keep_newest(member.failures, host_failures_max);
}

}  // namespace inquest
