#include "heartbeat/placement/stop_order.hpp"

#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <algorithm>

namespace inquest::placement {
namespace {

/// A VM is in `known` before its dependencies are visited, so that a cycle ends.
StopRank stop_rank(const ClusterState& state, const GuardedVm& vm,
                   std::map<VmUuid, StopRank>& known) {
    const auto [place, is_new] = known.try_emplace(vm.uuid, StopRank{platform_order(vm), 0});
    if (!is_new) return place->second;
    for (const GuardedVm* needed : dependencies_of(state, vm)) {
        const StopRank earlier = stop_rank(state, *needed, known);
        place->second = std::max(place->second, StopRank{earlier.order, earlier.depth + 1});
    }
    return place->second;
}

}  // namespace

std::map<VmUuid, StopRank> stop_ranks(const ClusterState& state) {
    std::map<VmUuid, StopRank> ranks;
    for (const GuardedVm& vm : state.vms.list) stop_rank(state, vm, ranks);
    return ranks;
}

}  // namespace inquest::placement
