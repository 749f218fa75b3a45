#include "heartbeat/core/cluster/self_fencing_rules.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <algorithm>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

/// Only the present boot of a member sets its terms, and only while it is not condemned.
Refusal check_boot(const AgreedMember* member, Incarnation incarnation) {
    if (member == nullptr) return Refusal::no_member;
    if (member->boot_tag == 0 || member->incarnation != incarnation)
        return Refusal::old_incarnation;
    if (member->condemnation) return Refusal::condemned;
    return Refusal::none;
}

}  // namespace

EntryRefusal set_self_fencing(ClusterState& state, const SelfFencingSet& set) {
    AgreedMember* member = state.member(set.member);
    if (const Refusal refusal = check_boot(member, set.incarnation); refusal != Refusal::none)
        return refusal;
    if (set.watchdog.reset_within <= Duration::zero() ||
        set.watchdog.reset_within > reset_within_max)
        return Refusal::malformed;
    if (set.timing_index != state.timing_index) return Refusal::old_timing;
    const SelfFencing self_fencing{set.watchdog, state.timing.lease};
    if (member->self_fencing == self_fencing) return Refusal::already;
    member->self_fencing = self_fencing;
    return Refusal::none;
}

EntryRefusal set_enforcement(ClusterState& state, const EnforcementSet& set) {
    AgreedMember* member = state.member(set.member);
    if (const Refusal refusal = check_boot(member, set.incarnation); refusal != Refusal::none)
        return refusal;
    if (set.armed_index != state.armed_index) return Refusal::old_arming;
    if ((set.enforcement == Enforcement::on) != (state.armed == Armed::yes))
        return Refusal::malformed;
    if (set.enforcement == Enforcement::on && !member->self_fencing)
        return Refusal::no_self_fencing;
    const bool is_late =
        member->enforcement == Enforcement::off && set.enforcement == Enforcement::unknown;
    if (member->enforcement == set.enforcement || is_late) return Refusal::already;
    member->enforcement = set.enforcement;
    return Refusal::none;
}

void follow_arming(ClusterState& state) {
    state.armed_index = state.index;
    for (AgreedMember& member : state.members) {
        if (member.enforcement == Enforcement::off) member.enforcement = Enforcement::unknown;
    }
}

bool may_run_vms(const AgreedMember& member, Incarnation incarnation,
                 const std::optional<Watchdog>& open) {
    if (member.incarnation != incarnation) return false;
    if (member.enforcement != Enforcement::on) return true;
    return open && member.self_fencing && member.self_fencing->watchdog == *open;
}

void lengthen_self_fencing(ClusterState& state) {
    for (AgreedMember& member : state.members) {
        if (member.self_fencing)
            member.self_fencing->lease = std::max(member.self_fencing->lease, state.timing.lease);
    }
}

Duration reset_wait(const SelfFencing& terms, Duration margin) {
    return self_fence_wait({terms.watchdog, Duration::zero()}, margin);
}

std::optional<Duration> hang_limit(const ClusterState& state, const AgreedMember& member) {
    if (state.level < 4 || !member.self_fencing) return std::nullopt;
    const Watchdog& watchdog = member.self_fencing->watchdog;
    // watchdog-mux feeds on for a daemon that hangs. So does the holder, if no VM must end.
    if (watchdog.kind == WatchdogKind::shared || state.armed == Armed::no ||
        member.enforcement != Enforcement::on || !owns_any(state, member.id))
        return std::nullopt;
    return (watchdog.reset_within - reset_time_default) / 2 + std::chrono::seconds(1);
}

Duration self_fence_time(const ClusterState& state, const SelfFencing& terms) {
    const Timing& timing = state.timing;
    const Duration wait = self_fence_wait(terms, timing.margin);
    return std::max(wait, timing.condemn_after + reset_wait(terms, timing.margin));
}

}  // namespace inquest
