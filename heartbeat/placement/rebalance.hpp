// Plans the live moves of `inquest vm rebalance`. Nothing makes them unasked.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

namespace inquest::placement {

inline constexpr std::size_t balancing_moves_max = 10;

struct BalancingMove {
    VmUuid vm{};
    MemberId from;
    MemberId to;
    /// How much of each host's memory is in use or promised before this move.
    std::int64_t from_percent = 0;
    std::int64_t to_percent = 0;
};

/// Moves that even out the share of memory in use, to be made one after the other. Each takes one
/// of the VMs `running` to a node that placement ranks above its owner, and costs no VM its room
/// for a failover. There are none while a VM is moving, since it counts on two nodes.
std::vector<BalancingMove> plan_rebalance(const ClusterState& state, const Hosts& hosts,
                                          std::set<VmUuid> running);

}  // namespace inquest::placement
