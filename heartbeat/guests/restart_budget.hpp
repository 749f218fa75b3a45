// The budget of the restarts for a failed health check.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace inquest::guests {

/// Clears DesiredVm::health_timeout of each VM whose health check has no restart left. The guard
/// then only reports.
inline void mark_spent_restarts(const ClusterState& state, std::int64_t wall_seconds,
                                wire::DesiredState& desired) {
    for (wire::DesiredVm& one : desired.vms) {
        const GuardedVm* vm = one.health.empty() ? nullptr : state.vms.vm(one.uuid);
        if (vm == nullptr) continue;
        const std::int64_t window = vm->settings.restarts.window / std::chrono::seconds(1);
        const auto used = std::ranges::count_if(vm->failures, [&](const VmFailure& failure) {
            return failure.what == VmFailure::What::unhealthy &&
                   wall_seconds - failure.wall_seconds <= window;
        });
        if (std::cmp_greater_equal(used, vm->settings.restarts.most)) one.health_timeout = {};
    }
}

}  // namespace inquest::guests
