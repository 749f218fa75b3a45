#include "heartbeat/core/cluster/vm_room.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {

VmRoom room_of(const ClusterState& state, MemberId self, const HypervisorSeen& seen) {
    VmRoom room{.as_of = state.index, .ready = seen.ready, .vcpus = seen.vcpus};
    std::uint64_t promised_mib = 0;
    for (const GuardedVm& vm : state.vms.list) {
        const bool runs =
            std::find(seen.running.begin(), seen.running.end(), vm.uuid) != seen.running.end();
        const bool is_ours = vm.owner && vm.owner->member == self;
        if (is_ours && !runs && shall_run_at(vm, self)) {
            ++room.starting;
            promised_mib += vm.settings.memory_mib;
        }
        if (runs && !is_owned(state, vm) && room.strays.size() < strays_max)
            room.strays.push_back(vm.uuid);
    }
    if (promised_mib < seen.memory_free_mib)
        room.memory_free_mib = seen.memory_free_mib - static_cast<std::uint32_t>(promised_mib);
    return room;
}

}  // namespace inquest
