#include "heartbeat/agreement/self_reports.hpp"

#include "heartbeat/core/cluster/condemnation_rules.hpp"

namespace inquest::agreement {
namespace {

/// A node that can never own a VM, or of a cluster that was never armed, has nothing to give up.
std::optional<Enforcement> due_enforcement(const ClusterState& state, const AgreedMember& self,
                                           const OwnStatus& own) {
    if (state.armed == Armed::yes) {
        // After a crash the replay must reach the `arm`, or an older `disarm` would count again.
        const bool has_begun = own.enforces_lease && own.durable && self.self_fencing &&
                               own.watchdog == self.self_fencing->watchdog;
        return has_begun ? std::optional(Enforcement::on) : std::nullopt;
    }
    if (self.enforcement != Enforcement::on)
        return own.enforces_lease ? std::nullopt : std::optional(Enforcement::off);
    const bool is_concerned =
        self.self_fencing || (state.armed_index != 0 && own.may_have_watchdog);
    return is_concerned ? std::optional(Enforcement::unknown) : std::nullopt;
}

std::optional<ClusterEntry::Body> due_for_boot(const ClusterState& state, const AgreedMember& self,
                                               const OwnStatus& own) {
    if (self.condemnation) {
        const bool is_asked_for = self.condemnation->receipt == Receipt::none &&
                                  !is_power_off_requested(self) && own.guests == RunningVms::none;
        if (!is_asked_for) return std::nullopt;
        return NoVmsDeclared{own.self, self.condemnation->index};
    }
    if (const auto due = due_enforcement(state, self, own); due && due != self.enforcement)
        return EnforcementSet{own.self, own.incarnation, state.armed_index, *due};
    if (!own.watchdog || !own.durable) return std::nullopt;
    if (self.self_fencing == SelfFencing{*own.watchdog, state.timing.lease}) return std::nullopt;
    return SelfFencingSet{own.self, own.incarnation, state.timing_index, *own.watchdog};
}

}  // namespace

std::optional<ClusterEntry::Body> next_self_report(const ClusterState& state,
                                                   const OwnStatus& own) {
    const AgreedMember* self = state.member(own.self);
    // This node has no state yet. It asks at once, so that the coordinator can refuse a used token.
    if (!state.founded() && own.invitation) return Joined{own.self, *own.invitation};
    if (self == nullptr) return std::nullopt;
    if (self->join_state == AgreedMember::JoinState::invited) {
        if (!own.invitation) return std::nullopt;
        return Joined{own.self, *own.invitation};
    }
    const bool is_known = self->incarnation == own.incarnation && self->boot_tag == own.boot_tag &&
                          (self->machine == own.machine || own.machine == MachineId{});
    if (is_known) return due_for_boot(state, *self, own);
    return IncarnationBegun{own.self, own.incarnation, own.boot_tag, own.machine};
}

bool shall_enforce_lease(const ClusterState& state, const OwnStatus& own, Duration lease_left) {
    const AgreedMember* self = state.member(own.self);
    if (self == nullptr || self->incarnation != own.incarnation) return own.enforces_lease;
    const bool is_fresh = lease_left > state.timing.lease / 2;
    if (state.armed == Armed::yes) return own.enforces_lease || is_fresh;
    return own.enforces_lease && self->enforcement == Enforcement::on;
}

}  // namespace inquest::agreement
