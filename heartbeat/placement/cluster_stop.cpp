#include "heartbeat/placement/cluster_stop.hpp"

#include "heartbeat/core/cluster/stop_order.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest::placement {
namespace {

/// Covers the VM's shutdown time on any platform, and then its forced power-off and its release.
Duration stop_time_max(const GuardedVm& vm) {
    using std::chrono::seconds;
    constexpr seconds longest_default{180};
    constexpr seconds release_allowance{30};
    const Duration option = vm.settings.shutdown_timeout;
    const Duration platform = std::max(seconds(vm.startup.down_seconds), longest_default);
    return (option > Duration::zero() ? option : platform) + release_allowance;
}

bool awaits_its_stop(const GuardedVm& vm) {
    return vm.stops_with_cluster && vm.target_role == TargetRole::running;
}

/// Only an owner shuts a guest down, and a VM that is to stop gets none.
bool is_between_owners(const GuardedVm& vm) {
    return !vm.owner && vm.last_migration && vm.last_migration->epoch == vm.epoch;
}

bool has_living_owner(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr;
    return owner != nullptr && !owner->condemnation;
}

}  // namespace

bool ClusterStop::holds_others(const ClusterState& state, const GuardedVm& vm, Instant now) {
    const bool is_awaited = vm.target_role == TargetRole::stopped
                                ? has_living_owner(state, vm)
                                : vm.stops_with_cluster && is_between_owners(vm);
    if (!is_awaited) {
        waits_.erase({vm.uuid, vm.epoch});
        return vm.stops_with_cluster && has_living_owner(state, vm);
    }
    const Instant since = waits_.try_emplace({vm.uuid, vm.epoch}, now).first->second;
    return now - since < stop_time_max(vm);
}

std::optional<VmTargetSet> ClusterStop::next(const ClusterState& state, Instant now) {
    if (std::ranges::none_of(state.vms.list, awaits_its_stop)) {
        waits_.clear();
        return std::nullopt;
    }
    std::vector<StoppingGuest> guests;
    for (const GuardedVm& vm : state.vms.list) {
        const Duration time = holds_others(state, vm, now) ? stop_time_max(vm) : Duration();
        guests.push_back(stopping_guest(state, vm, time));
    }
    const std::map<VmUuid, Duration> delays = stop_delays(std::move(guests));
    for (const GuardedVm& vm : state.vms.list) {
        // A VM that is down stops at once, so that it does not fail over first.
        const bool has_turn = delays.at(vm.uuid) == Duration::zero() && !is_between_owners(vm);
        if (awaits_its_stop(vm) && (has_turn || !holds_others(state, vm, now)))
            return VmTargetSet{
                .uuid = vm.uuid, .target_role = TargetRole::stopped, .is_cluster_stop = true};
    }
    return std::nullopt;
}

}  // namespace inquest::placement
