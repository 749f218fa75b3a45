#include "heartbeat/placement/remedy.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::placement {

const Finding* lost_storage(const Scheduler& scheduler, const GuardedVm& vm, MemberId member) {
    const Finding* hung = scheduler.finding(member, vm, Finding::Kind::storage_hung);
    return hung != nullptr ? hung : scheduler.finding(member, vm, Finding::Kind::storage_failed);
}

std::vector<MemberId> readers_of(const ClusterState& state, const Scheduler& scheduler,
                                 const GuardedVm& vm) {
    std::vector<MemberId> readers;
    for (const AgreedMember& other : state.members) {
        const Host* there = scheduler.host(other.id);
        const bool is_owner = vm.owner && vm.owner->member == other.id;
        if (!is_owner && there != nullptr && there->age <= evidence_age_max &&
            scheduler.finding(other.id, vm, Finding::Kind::storage_readable) != nullptr)
            readers.push_back(other.id);
    }
    return readers;
}

std::string why_not_migrate(const ClusterState& state, const Scheduler& scheduler,
                            const GuardedVm& vm, MemberId to) {
    for (const MemberId end : {vm.owner ? vm.owner->member : no_member_id, to}) {
        const Finding* lost = lost_storage(scheduler, vm, end);
        if (lost != nullptr && state.member(end) != nullptr)
            return fmt::format("{} has lost {}", state.member(end)->name, lost->text);
    }
    return "";
}

}  // namespace inquest::placement
