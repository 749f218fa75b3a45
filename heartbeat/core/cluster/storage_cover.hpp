// Checks that a storage fence device really keeps a node from the storages that it covers.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>

namespace inquest {

/// Why fencing by this device would free no VM of that member; empty: it would, or it switches
/// power.
///
/// A plug that lists IP addresses blocks only those, and a node reaches its storage from any
/// address that it has. So such a plug must list the node's address on every IP path.
std::string storage_fence_gap(const ClusterState& state, const FenceDevice& device,
                              MemberId member);

bool covers_disk_of(const FenceDevice& device, const GuardedVm& vm);

/// The outlets, keys or addresses in that member's plug. They point into the device.
std::vector<std::string_view> plug_words(const FenceDevice& device, MemberId member);
bool is_ip_address(std::string_view word);

/// The devices of a condemned member's plan that cover a storage from which it is cut off.
std::vector<FenceDevice> devices_that_cut(const ClusterState& state, const AgreedMember& member);

}  // namespace inquest
