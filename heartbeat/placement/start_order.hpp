// `--after`: which other VMs a start still waits for, and which of them are down.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/placement/scheduler.hpp"

#include <vector>

namespace inquest::placement {

/// The guarded VMs of its `--after`.
std::vector<const GuardedVm*> dependencies_of(const ClusterState& state, const GuardedVm& vm);

/// Those of them that have not been up since their own last start (ServiceOptions::after_delay).
std::vector<const GuardedVm*> missing_dependencies(const ClusterState& state,
                                                   const Scheduler& scheduler, const GuardedVm& vm);

/// The missing ones that are on their way up. A VM that restarts for a move waits for none.
std::vector<const GuardedVm*> awaited_dependencies(const ClusterState& state,
                                                   const Scheduler& scheduler, const GuardedVm& vm);

/// True if it is on its way up, and has not yet run for `delay`.
bool is_coming_up(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                  Duration delay);

bool restarts_for_move(const Scheduler& scheduler, const GuardedVm& vm);

/// True if `needed` has lost its storage on its owner, and `vm` would wait for no recovery.
bool stays_without_storage(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm,
                           const GuardedVm& needed, std::int64_t wall_seconds);

/// A VM that it needs, also through others, and that is not known to serve now; nullptr: none.
const GuardedVm* down_dependency(const ClusterState& state, const Scheduler& scheduler,
                                 const GuardedVm& vm);

/// The VMs from `first` back to itself if it started after `after`; empty: that makes no cycle.
std::vector<const GuardedVm*> order_cycle(const ClusterState& state, const GuardedVm& first,
                                          const std::vector<VmUuid>& after);

}  // namespace inquest::placement
