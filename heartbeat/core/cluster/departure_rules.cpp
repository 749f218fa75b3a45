#include "heartbeat/core/cluster/departure_rules.hpp"

#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/quorum.hpp"

#include <algorithm>

namespace inquest {
namespace {

bool does_quorum_stay(const ClusterState& state) {
    const auto staying = std::ranges::count_if(state.members, [](const AgreedMember& member) {
        return member.votes == Vote::yes && !member.condemnation &&
               member.departure != Departure::announced;
    });
    return has_quorum(static_cast<int>(staying), static_cast<int>(state.votes()));
}

/// With half of its hosts gone, corosync lets a VM start only once they are proven off.
bool may_start_need_proofs(const ClusterState& state) {
    int lead = 0;
    for (const AgreedMember& member : state.members) {
        if (member.role != Role::witness)
            lead += member.departure == Departure::none && !member.condemnation ? 1 : -1;
    }
    return lead <= 0 && std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
               return vm.target_role == TargetRole::running && !is_owned(state, vm) &&
                      memory_node(state, vm) == no_member_id;
           });
}

}  // namespace

bool is_shutdown_news(const ClusterState& state, const ShutdownSet& entry) {
    const AgreedMember* member = state.member(entry.member);
    if (state.level < 4 || member == nullptr || member->incarnation != entry.incarnation)
        return false;
    if (entry.shuts_down != (member->departure == Departure::announced)) return true;
    return member->departure == Departure::presumed && does_quorum_stay(state);
}

EntryRefusal set_shutdown(ClusterState& state, const ShutdownSet& entry) {
    if (!is_shutdown_news(state, entry)) return EntryRefusal::already;
    // The VMs that left this node earlier do not return to it.
    for (GuardedVm& vm : state.vms.list) note_last_node(state, vm);
    state.member(entry.member)->departure =
        entry.shuts_down ? Departure::announced : Departure::none;
    if (does_quorum_stay(state)) return EntryRefusal::none;
    for (AgreedMember& member : state.members) {
        if (member.departure == Departure::none && !member.condemnation && member.boot_tag != 0)
            member.departure = Departure::presumed;
    }
    return EntryRefusal::none;
}

bool has_departed(const ClusterState& state, const AgreedMember& member) {
    return member.departure != Departure::none && !member.condemnation &&
           !owns_any(state, member.id) && !may_start_need_proofs(state);
}

}  // namespace inquest
