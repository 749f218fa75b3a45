// Chooses the lease of a new cluster from its failure domains and its fence levels. Pure.
//
// All VMs stop if the nodes are separated for longer than the lease. But a failover that relies on
// the watchdog waits for the lease, so a long one suits only where a device makes that needless.
#pragma once

#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace inquest::cli::setup {

/// The wizard proposes these timings for nodes that are virtual machines.
inline constexpr Timing slow_timing{
    .beat_interval = 1s, .path_limit = 5s, .condemn_after = 30s, .lease = 60s, .watchdog = 41s};

/// The offer for a faster failover by the watchdog. The lease outlasts 8 s without networks and the
/// renewal after them. A device gets 3 s, since Intel's takes no less.
inline constexpr Timing short_lease_timing{
    .condemn_after = 10s, .lease = 10s, .restart_grace = 2s, .watchdog = 7s};

inline constexpr const char* short_lease_terms =
    "A lease of 10s instead of 30s, and a watchdog of 3 s instead of 11 s, make a failover by the "
    "watchdog over 35 s faster. The price: guarded VMs lose their power if all paths, a majority "
    "of the nodes, or their node's inquestd are away for more than 8 s. And a host that stands "
    "still for more than 2 s may be reset.";

/// A set of timings for hosts that boot as those of the cluster do: setup asks for that separately.
inline Timing for_hosts_of(const ClusterState& state, Timing timing) {
    timing.boot_grace = state.timing.boot_grace;
    return timing;
}
inline bool has_timing(const ClusterState& state, const Timing& timing) {
    return state.timing == for_hosts_of(state, timing);
}

/// Takes the answer `boot_grace`, if there is one.
Timing with_boot_grace(Timing timing, const std::string& answer);

/// False if its `reset_time` leaves the device too short a timeout, which node.toml rejects.
bool bears_short_lease(const std::optional<config::WatchdogConfig>& watchdog);

/// True if the loss of any one switch leaves a path that all nodes with VMs are on.
bool has_independent_paths(const ClusterState& state);

struct LeaseChoice {
    Duration lease{};
    /// Why the lease is short although all paths share a switch. It is empty in all other cases.
    std::string obstacle{};
    bool relies_on_cut = false;  ///< without its BMC, some node is only cut from its storage
};

/// Returns `usual` or switch_reboot_lease.
LeaseChoice lease_for(const ClusterState& state, Duration usual);

bool was_ever_armed(const ClusterState& state);

/// False once the cluster has been armed, or an administrator has chosen its timings.
bool may_choose_lease(const ClusterState& state);

}  // namespace inquest::cli::setup
