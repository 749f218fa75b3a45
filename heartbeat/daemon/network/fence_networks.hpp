// Whether a fence device can still be asked when a path has failed. Pure.
//
// Where a node and the way to its BMC are lost together, nobody can switch it off: the very fault
// that calls for the device takes it away.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "netmon/findings.hpp"

#include <span>
#include <vector>

namespace inquest::daemon {

/// One finding for each path in whose network there are devices that a node depends on: without a
/// level `self`, which needs no network.
std::vector<netmon::Finding> fence_network_findings(const ClusterState& state,
                                                    const netmon::Table& table,
                                                    std::span<const netmon::PathOnLink> paths);

}  // namespace inquest::daemon
