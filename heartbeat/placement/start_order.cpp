#include "heartbeat/placement/start_order.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <deque>
#include <map>

namespace inquest::placement {
namespace {

bool is_dependency_up(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                      std::optional<Duration> delay) {
    if (!is_owned(state, vm) || vm.target_role != TargetRole::running) return false;
    const MemberId owner = vm.owner->member;
    const Host* host = scheduler.host(owner);
    if (host == nullptr || host->resources.as_of < vm.owner->index ||
        state.member(owner)->condemnation)
        return false;
    if (!delay && !service_options(vm.settings).health.empty())
        return scheduler.finding(owner, vm, Finding::Kind::is_healthy) != nullptr;
    const Finding* runs = scheduler.finding(owner, vm, Finding::Kind::is_running);
    return runs != nullptr && std::chrono::seconds(runs->number) >= delay.value_or(Duration());
}

}  // namespace

std::vector<const GuardedVm*> dependencies_of(const ClusterState& state, const GuardedVm& vm) {
    std::vector<const GuardedVm*> all;
    for (const VmUuid& uuid : service_options(vm.settings).after) {
        if (const GuardedVm* other = state.vms.vm(uuid)) all.push_back(other);
    }
    return all;
}

std::vector<const GuardedVm*> awaited_dependencies(const ClusterState& state,
                                                   const Scheduler& scheduler,
                                                   const GuardedVm& vm) {
    std::vector<const GuardedVm*> all = dependencies_of(state, vm);
    std::erase_if(all, [&](const GuardedVm* other) {
        return is_dependency_up(state, scheduler, *other, service_options(vm.settings).after_delay);
    });
    return all;
}

std::vector<const GuardedVm*> order_cycle(const ClusterState& state, const GuardedVm& first,
                                          const std::vector<VmUuid>& after) {
    std::map<const GuardedVm*, const GuardedVm*> reached_from;
    for (std::deque<const GuardedVm*> open{&first}; !open.empty(); open.pop_front()) {
        const GuardedVm* vm = open.front();
        for (const VmUuid& uuid : vm == &first ? after : service_options(vm->settings).after) {
            const GuardedVm* next = state.vms.vm(uuid);
            if (next == nullptr || !reached_from.emplace(next, vm).second) continue;
            open.push_back(next);
            if (next != &first) continue;
            std::vector<const GuardedVm*> cycle{&first};
            for (const GuardedVm* step = vm; step != &first; step = reached_from.at(step))
                cycle.push_back(step);
            cycle.push_back(&first);
            std::ranges::reverse(cycle);
            return cycle;
        }
    }
    return {};
}

}  // namespace inquest::placement
