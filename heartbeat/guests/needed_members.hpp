// Finds the members that corosync or Ceph cannot spare, from the votes that the guard has counted.
#pragma once

#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_status.hpp"

#include <vector>

namespace inquest::guests {

/// Returns findings of the kind `needs_member`. A member counts as gone if it is in maintenance
/// mode, shuts down, is condemned or has stopped reporting. One that is no voter now is not needed.
placement::Findings needed_members(const ClusterState& state, const placement::Hosts& hosts,
                                   const std::vector<wire::Quorum>& quorums);

/// True if that quorum still works, has a vote on `self`, and stops once the hosts that shut down
/// have gone.
bool ends_with(const ClusterState& state, const placement::Hosts& hosts, const wire::Quorum& quorum,
               MemberId self);

}  // namespace inquest::guests
