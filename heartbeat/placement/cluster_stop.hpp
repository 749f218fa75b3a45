// The coordinator's part of `inquest cluster stop`: it stops the marked VMs, each in its turn
// (core/cluster/stop_order.hpp), whether the command still waits or not.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace inquest::placement {

class ClusterStop {
 public:
    /// A VM that does not end delays the others only a little beyond its shutdown time. A new
    /// coordinator counts that time from zero.
    std::optional<VmTargetSet> next(const ClusterState& state, Instant now);

 private:
    bool holds_others(const ClusterState& state, const GuardedVm& vm, Instant now);

    /// Since when the coordinator has waited for a VM, by its uuid and its epoch.
    std::map<std::pair<VmUuid, std::uint64_t>, Instant> waits_;
};

}  // namespace inquest::placement
