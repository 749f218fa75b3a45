// Does a storage device's cut keep a node from the storages that the device covers?
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>

namespace inquest {

/// Why a cut by this device would free no VM of that member; empty: it would, or it switches power.
///
/// A plug that lists IP addresses cuts those alone, and a node reaches its storage from any address
/// that it has. So such a plug must list the node's address on every IP path.
std::string gap_in_cut(const ClusterState& state, const FenceDevice& device, MemberId member);

}  // namespace inquest
