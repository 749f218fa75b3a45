#include "heartbeat/core/cluster/stop_order.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"

#include <algorithm>
#include <functional>

namespace inquest {
namespace {

/// As at a start, a guest without a place in the platform's order concerns only its own node.
bool stops_before(const StoppingGuest& first, const StoppingGuest& second) {
    if (std::ranges::count(first.starts_after, second.uuid) > 0) return true;
    return first.start_order > second.start_order &&
           (first.start_order != no_start_order || first.node == second.node);
}

/// Returns false once each delay covers all guests before it.
bool lengthen_delays(const std::vector<StoppingGuest>& guests, std::vector<Duration>& delays) {
    bool has_changed = false;
    for (std::size_t first = 0; first < guests.size(); ++first) {
        const Duration ends = delays[first] + guests[first].time;
        for (std::size_t second = 0; second < guests.size(); ++second) {
            if (delays[second] >= ends || !stops_before(guests[first], guests[second])) continue;
            delays[second] = ends;
            has_changed = true;
        }
    }
    return has_changed;
}

}  // namespace

StoppingGuest stopping_guest(const ClusterState& state, const GuardedVm& vm, Duration time) {
    const bool has_migrated = vm.last_migration && vm.last_migration->epoch == vm.epoch;
    const AgreedMember* node = state.member(vm.owner       ? vm.owner->member
                                            : has_migrated ? vm.last_migration->member
                                                           : vm.last_node);
    return {vm.uuid, node == nullptr ? "" : node->name, platform_order(vm),
            service_options(vm.settings).after, time};
}

std::map<VmUuid, Duration> stop_delays(std::vector<StoppingGuest> guests) {
    std::ranges::sort(guests, std::greater(), &StoppingGuest::start_order);
    std::vector<Duration> delays(guests.size());
    // Only a cycle would need more rounds.
    for (std::size_t round = 0; round < guests.size(); ++round) {
        if (!lengthen_delays(guests, delays)) break;
    }
    std::map<VmUuid, Duration> all;
    for (std::size_t i = 0; i < guests.size(); ++i) all[guests[i].uuid] = delays[i];
    return all;
}

}  // namespace inquest
