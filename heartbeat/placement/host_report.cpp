#include "heartbeat/placement/host_report.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <set>

namespace inquest::placement {

std::uint32_t page_kib_of(const Findings& findings, const VmUuid& vm) {
    for (const Finding& finding : findings) {
        if (finding.kind == Finding::Kind::huge_pages && std::ranges::count(finding.vms, vm) > 0)
            return finding.number;
    }
    return 0;
}

std::uint32_t free_mib(const HostMemory& memory, std::uint32_t page_kib) {
    if (page_kib == 0) return memory.available_mib;
    const auto pool = std::ranges::find(memory.pools, page_kib, &HugePagePool::page_kib);
    if (pool == memory.pools.end()) return 0;
    return pool->free_mib + (pool->grows ? memory.available_mib : 0);
}

void take_memory(HostMemory& memory, std::uint32_t page_kib, std::uint32_t mib) {
    const auto pool = std::ranges::find(memory.pools, page_kib, &HugePagePool::page_kib);
    if (page_kib != 0) {
        if (pool == memory.pools.end()) return;
        const std::uint32_t from_pool = std::min(mib, pool->free_mib);
        pool->free_mib -= from_pool;
        mib = pool->grows ? mib - from_pool : 0;
    }
    memory.available_mib -= std::min(mib, memory.available_mib);
}

HostResources resources_of(const ClusterState& state, MemberId self, const HypervisorStatus& seen) {
    HostResources resources{.as_of = state.index,
                            .ready = seen.ready,
                            .memory = seen.memory,
                            .vcpus = seen.vcpus,
                            .reports_preflight = seen.reports_preflight,
                            .evacuates = seen.evacuates,
                            .unguarded_vms = seen.unguarded_vms};
    const std::set<VmUuid> running(seen.running.begin(), seen.running.end());
    for (const GuardedVm& vm : state.vms.list) {
        const bool runs = running.contains(vm.uuid);
        const bool is_ours = is_owned(state, vm) && vm.owner->member == self;
        if (is_ours && !runs && shall_run_at(vm, self)) {
            ++resources.starting;
            take_memory(resources.memory, page_kib_of(seen.findings, vm.uuid),
                        vm.settings.memory_mib);
        }
        const bool holds_others = runs ? std::ranges::count(seen.launching, vm.uuid) > 0
                                       : std::ranges::count(seen.stalled, vm.uuid) == 0;
        if (is_ours && holds_others && shall_run_at(vm, self))
            resources.starting_priority =
                std::max(resources.starting_priority.value_or(0), vm.settings.priority);
        if (runs && !is_ours && resources.copies.size() < copies_max)
            resources.copies.push_back(vm.uuid);
    }
    return resources;
}

}  // namespace inquest::placement
