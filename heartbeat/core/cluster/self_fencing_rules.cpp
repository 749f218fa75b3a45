#include "heartbeat/core/cluster/self_fencing_rules.hpp"

#include <algorithm>

namespace inquest {

EntryRefusal set_self_fencing(ClusterState& state, const SelfFencingSet& set) {
    using Refusal = EntryRefusal;
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->boot_tag == 0 || member->incarnation != set.incarnation)
        return Refusal::old_incarnation;
    if (member->condemnation) return Refusal::condemned;
    if (set.watchdog.reset_within <= Duration::zero() ||
        set.watchdog.reset_within > reset_within_max)
        return Refusal::malformed;
    if (set.timing_index != state.timing_index) return Refusal::old_timing;
    const SelfFencing self_fencing{set.watchdog, state.timing.lease};
    if (member->self_fencing == self_fencing) return Refusal::already;
    member->self_fencing = self_fencing;
    return Refusal::none;
}

bool enforces(const AgreedMember& member, Incarnation incarnation,
              const std::optional<Watchdog>& open) {
    return member.incarnation == incarnation && open && member.self_fencing &&
           member.self_fencing->watchdog == *open;
}

void lengthen_self_fencing(ClusterState& state) {
    for (AgreedMember& member : state.members) {
        if (member.self_fencing)
            member.self_fencing->lease = std::max(member.self_fencing->lease, state.timing.lease);
    }
}

}  // namespace inquest
