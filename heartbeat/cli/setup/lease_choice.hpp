// Chooses the lease of a new cluster from its failure domains and its fence levels. Pure.
//
// All VMs stop if the nodes are separated for longer than the lease. But a failover that relies on
// the watchdog waits for the lease, so a long one suits only where a device makes that needless.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <chrono>
#include <string>

namespace inquest::cli::setup {

/// It outlasts a reboot of three minutes, and a port that returns 30 s after the others.
inline constexpr Duration switch_reboot_lease = std::chrono::minutes(4);

/// The wizard proposes these timings for nodes that are virtual machines.
inline constexpr Timing slow_timing{
    .beat_interval = 1s, .path_limit = 5s, .condemn_after = 30s, .lease = 60s, .watchdog = 41s};

struct LeaseChoice {
    Duration lease{};
    /// Why the lease is short although all paths share a switch. It is empty in all other cases.
    std::string obstacle{};
    bool relies_on_cut = false;  ///< without its BMC, some node is only cut from its storage
};

/// Returns `usual` or switch_reboot_lease.
LeaseChoice lease_for(const ClusterState& state, Duration usual);

/// False once the cluster has been armed, or an administrator has chosen its timings.
bool may_choose_lease(const ClusterState& state);

}  // namespace inquest::cli::setup
