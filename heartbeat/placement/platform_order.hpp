// The waits that follow from a platform's order (core/cluster/vm_startup.hpp). Unlike `--after` it
// is no dependency: the coordinator soon passes over a VM that does not start, without an alert.
#pragma once

#include "heartbeat/placement/plans.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace inquest::placement {

/// Later VMs wait this long for one that no node starts.
inline constexpr Duration turn_without_node = std::chrono::seconds(30);
/// They wait this long, once, for one that its owner is starting. The time counts from the end of
/// its wait for that node's other starts.
inline constexpr Duration turn_with_node = std::chrono::seconds(60);

/// The VMs that later ones wait for now.
std::vector<const GuardedVm*> unfinished_turns(const ClusterState& state,
                                               const Scheduler& scheduler,
                                               const std::set<VmUuid>& passed_over);

/// The one of `unfinished` that holds this start; nullptr: none does.
const GuardedVm* awaited_turn(const ClusterState& state,
                              const std::vector<const GuardedVm*>& unfinished,
                              const Scheduler& scheduler, const GuardedVm& vm);

/// The coordinator's stopwatches for the VMs whose turn it is, and that do not run.
class TurnWatch {
 public:
    /// Call it after each plan.
    void follow(const ClusterState& state, const Hosts& hosts, const VmPlan& plan, Instant now);
    std::set<VmUuid> passed_over(const ClusterState& state, const Hosts& hosts, Instant now) const;
    /// A new term begins with new stopwatches.
    void forget_before(Instant term_began);

 private:
    /// By the VM and the length of its turn.
    std::map<std::pair<VmUuid, Duration>, Instant> began_;
};

}  // namespace inquest::placement
