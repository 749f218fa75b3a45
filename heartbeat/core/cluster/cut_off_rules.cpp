#include "heartbeat/core/cluster/cut_off_rules.hpp"

#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

bool has_only_a_cut(const ClusterState& state, const AgreedMember& member) {
    return state.level >= 5 && is_only_cut_off(state, member) &&
           member.condemnation->receipt == Receipt::storage_cut &&
           !has_fenced_itself(*member.condemnation);
}

}  // namespace

bool may_keep_running_behind_cut(const ClusterState& state, const AgreedMember& member) {
    return std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return vm.settings.on_isolation == OnIsolation::keep_running &&
               are_disks_fenced(member.condemnation->fenced_storages, vm);
    });
}

bool can_power_off_after_cut(const ClusterState& state, const AgreedMember& member) {
    return has_only_a_cut(state, member) &&
           std::ranges::any_of(member.fence.levels, [&](const FenceLevel& level) {
               return !power_devices(state, level).empty() && !is_contradicted(member, level);
           });
}

bool may_resume_fencing(const ClusterState& state, const AgreedMember& member) {
    return has_only_a_cut(state, member) && state.armed == Armed::yes &&
           !is_exempt_from_fencing(state, member);
}

void resume_fencing(ClusterState& state, AgreedMember& member) {
    clear_fenced_ownerships(state, member.id);
    member.condemnation->receipt = Receipt::none;
}

}  // namespace inquest
