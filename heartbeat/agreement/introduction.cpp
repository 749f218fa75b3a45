#include "heartbeat/agreement/introduction.hpp"

namespace inquest::agreement {
namespace {

/// A node that can never own a VM, or of a cluster that was never armed, has nothing to give up.
std::optional<Enforcement> owed_enforcement(const ClusterState& state, const AgreedMember& self,
                                            const Oneself& oneself) {
    if (state.armed == Armed::yes) {
        // After a crash the replay must reach the `arm`, or an older `disarm` would count again.
        const bool has_begun = oneself.enforces_lease && oneself.durable && self.self_fencing &&
                               oneself.watchdog == self.self_fencing->watchdog;
        return has_begun ? std::optional(Enforcement::on) : std::nullopt;
    }
    if (self.enforcement != Enforcement::on)
        return oneself.enforces_lease ? std::nullopt : std::optional(Enforcement::off);
    const bool is_concerned =
        self.self_fencing || (state.armed_index != 0 && oneself.may_have_watchdog);
    return state.level >= 3 && is_concerned ? std::optional(Enforcement::unsure) : std::nullopt;
}

std::optional<ClusterEntry::Body> owed_of_boot(const ClusterState& state, const AgreedMember& self,
                                               const Oneself& oneself) {
    if (self.condemnation) {
        const bool is_asked_for = self.condemnation->receipt == Receipt::none &&
                                  self.condemnation->requested_by.empty() &&
                                  oneself.guests == RunningVms::none;
        if (!is_asked_for) return std::nullopt;
        return NoVmsDeclared{oneself.self, self.condemnation->index};
    }
    if (const auto owed = owed_enforcement(state, self, oneself); owed && owed != self.enforcement)
        return EnforcementSet{oneself.self, oneself.incarnation, state.armed_index, *owed};
    if (!oneself.watchdog || !oneself.durable) return std::nullopt;
    if (self.self_fencing == SelfFencing{*oneself.watchdog, state.timing.lease})
        return std::nullopt;
    return SelfFencingSet{oneself.self, oneself.incarnation, state.timing_index, *oneself.watchdog};
}

}  // namespace

std::optional<ClusterEntry::Body> introduction(const ClusterState& state, const Oneself& oneself) {
    const AgreedMember* self = state.member(oneself.self);
    // Nothing is known here yet. Asked so early, a secret that was used before is refused by those
    // who know.
    if (!state.founded() && oneself.invitation) return Joined{oneself.self, *oneself.invitation};
    if (self == nullptr) return std::nullopt;
    if (self->standing == AgreedMember::Standing::invited) {
        if (!oneself.invitation) return std::nullopt;
        return Joined{oneself.self, *oneself.invitation};
    }
    // Members of level 0 know of no machines.
    const MachineId machine = state.level >= 1 ? oneself.machine : MachineId{};
    const bool is_known = self->incarnation == oneself.incarnation &&
                          self->boot_tag == oneself.boot_tag &&
                          (self->machine == machine || machine == MachineId{});
    if (is_known) return owed_of_boot(state, *self, oneself);
    return IncarnationBegun{oneself.self, oneself.incarnation, oneself.boot_tag, machine};
}

bool shall_enforce_lease(const ClusterState& state, const Oneself& oneself, bool has_lease) {
    const AgreedMember* self = state.member(oneself.self);
    if (self == nullptr || self->incarnation != oneself.incarnation) return oneself.enforces_lease;
    if (state.armed == Armed::yes) return oneself.enforces_lease || has_lease;
    return oneself.enforces_lease && self->enforcement == Enforcement::on;
}

}  // namespace inquest::agreement
