#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <algorithm>

namespace inquest {

ClusterEntry::Body::Body() = default;
ClusterEntry::Body::Body(const Body&) = default;
ClusterEntry::Body::Body(Body&&) noexcept = default;
ClusterEntry::Body& ClusterEntry::Body::operator=(const Body&) = default;
ClusterEntry::Body& ClusterEntry::Body::operator=(Body&&) noexcept = default;
ClusterEntry::Body::~Body() = default;

namespace {

template <typename Said>
bool says_more(const Said&) {
    return false;
}
bool says_more(const Invited& body) { return body.member.machine != MachineId{}; }
bool says_more(const IncarnationBegun& body) { return body.machine != MachineId{}; }
bool says_more(const FenceDeviceSet& body) { return !body.device.covers.empty(); }
bool says_more(const VmGuarded& body) {
    return !body.settings.disks.empty() || body.settings.shutdown_timeout != Duration::zero();
}
bool says_more(const VmTargetSet& body) { return body.discard_drift; }
bool says_more(const VmFailed& body) {
    return !body.why.empty() || body.what == VmFailure::What::shut_down;
}
bool says_more(const VmReleased& body) { return !body.how.empty(); }
bool says_more(const Condemned& body) { return body.cause != Cause::silence; }
bool says_more(const HoldLifted& body) { return body.last_fence_age.has_value(); }
bool says_more(const FenceBegun& body) { return body.last_fence_age.has_value(); }
bool says_more(const AddressSet&) { return true; }
bool says_more(const LevelSet&) { return true; }
bool says_more(const VmRedefined&) { return true; }
bool says_more(const VmDrifted&) { return true; }

/// The length of its longest list of members.
template <typename Said>
std::size_t members_listed(const Said&) {
    return 0;
}
std::size_t members_listed(const VmGuarded& body) { return body.settings.allowed.size(); }
std::size_t members_listed(const FenceDeviceSet& body) {
    return std::max(body.device.plugs.size(), body.device.run_by.size());
}

/// True if the entry uses a sentence or a field of level 3.
template <typename Said>
bool needs_level_3(const Said&) {
    return false;
}
bool needs_level_3(const NoChange&) { return true; }
bool needs_level_3(const UnfencingBegun&) { return true; }
bool needs_level_3(const OrderEnded&) { return true; }
bool needs_level_3(const VmUnguardDone&) { return true; }
bool needs_level_3(const HoldSet&) { return true; }
bool needs_level_3(const EnforcementSet&) { return true; }
bool needs_level_3(const PowerReported&) { return true; }
bool needs_level_3(const MaintenanceSet& body) { return body.keeps_vms; }
bool needs_level_3(const Condemned& body) {
    return body.is_confirmed_off || body.cause >= Cause::panic;
}
bool needs_level_3(const FenceBegun& body) {
    return body.reported_off || body.keeps_others || body.was_found_on;
}
bool needs_level_3(const Acquitted& body) { return body.waited != Duration::zero(); }
bool needs_level_3(const FencePlanSet& body) {
    return body.plan.any_outlet_suffices || body.plan.panic_delay != Duration::zero();
}
bool needs_level_3(const VmMoveFailed&) { return true; }
bool needs_level_3(const OvercommitSet&) { return true; }
bool needs_level_3(const RecoveryPolicySet&) { return true; }
bool needs_level_3(const VmMoveOrdered&) { return true; }
bool needs_level_3(const PowerOnSet&) { return true; }
bool needs_level_3(const VmHandover&) { return true; }
bool needs_level_3(const NotifyTarget&) { return true; }
bool needs_level_3(const Notified&) { return true; }
bool is_long(const VmDefinition& text) {
    return text.bytes() > limits_at(2).definition_bytes_of_vm;
}
bool needs_level_3(const DefinitionPart& body) { return is_long(body.whole); }
bool needs_level_3(const VmGuarded& body) {
    return body.extended || body.keeps_definition || is_long(body.settings.definition) ||
           body.name.size() > limits_at(2).vm_name_bytes;
}
bool needs_level_3(const VmRedefined& body) {
    return body.extended || !body.name.empty() || is_long(body.definition);
}
bool needs_level_3(const VmAssigned& body) { return body.has_copy || body.is_early; }
bool needs_level_3(const VmReleased& body) { return body.migrated_to != no_member_id; }
bool needs_level_3(const VmFailed& body) { return body.what > VmFailure::What::shut_down; }
bool needs_level_3(const VmUnguarded& body) { return body.keep_node != no_member_id; }
bool needs_level_3(const VmTargetSet& body) {
    return body.from != no_member_id || body.is_live_only || body.is_external;
}

bool has_token_expiry(const ClusterEntry& entry) {
    if (const auto* invited = std::get_if<Invited>(&entry.body))
        return invited->member.token_expires != 0;
    const auto* again = std::get_if<Reinvited>(&entry.body);
    return again != nullptr && again->token_expires != 0;
}

template <typename... Said>
bool is_one_of(const ClusterEntry& entry) {
    return (std::holds_alternative<Said>(entry.body) || ...);
}

bool checks_power_off(const ClusterEntry& entry) {
    if (const auto* begun = std::get_if<FenceBegun>(&entry.body)) return !begun->heard.empty();
    if (const auto* result = std::get_if<FenceResultRecorded>(&entry.body))
        return result->identity != BmcIdentity{};
    return is_one_of<PowerOffChecked>(entry);
}

}  // namespace

bool is_node_report(const ClusterEntry& entry) {
    const auto* off = std::get_if<RemovedMachineOff>(&entry.body);
    return is_one_of<IncarnationBegun, ShutdownSet, SelfFencingSet, NoVmsDeclared,
                     FenceResultRecorded, UnfencingBegun, OrderEnded, VmReleased, VmFailed,
                     VmRedefined, VmDrifted, VmProgressed, VmStartupChanged, VmMoveFailed,
                     VmUnguardDone, EnforcementSet, VmHandover>(entry) ||
           (off != nullptr && off->user.empty());
}

Level level_of(const ClusterEntry& entry) {
    const auto* assigned = std::get_if<VmAssigned>(&entry.body);
    if (assigned != nullptr && assigned->is_claim) return 5;
    const auto* target = std::get_if<VmTargetSet>(&entry.body);
    if (target != nullptr && target->discards_memory) return 5;
    if (checks_power_off(entry)) return 5;
    if (is_one_of<TokenUsed>(entry)) return 5;
    const auto* recovery = std::get_if<RecoveryPolicySet>(&entry.body);
    if (recovery != nullptr && !recovery->policy.detour_over.empty()) return 5;
    const auto* drifted = std::get_if<VmDrifted>(&entry.body);
    if (drifted != nullptr && drifted->what == VmDrift::What::unwatched) return 5;
    if (is_one_of<HardwareReported, ShutdownSet, DevicesContradicted, DevicesConfirmed,
                  ContradictionEnded, RemovedMachineOff, FindingMuted, VmProgressed,
                  VmStartupChanged, ClusterTargetSet>(entry))
        return 4;
    if (has_token_expiry(entry)) return 4;
    const auto* guarded = std::get_if<VmGuarded>(&entry.body);
    if (guarded != nullptr && guarded->based_on) return 4;
    if (recovery != nullptr &&
        (!recovery->policy.migration_path.empty() || !recovery->policy.migration_exclude.empty() ||
         recovery->policy.mend_bonds || recovery->policy.on_network_loss == OnNetworkLoss::recover))
        return 4;
    if (target != nullptr && target->is_cluster_stop) return 4;
    const auto* ordered = std::get_if<VmMoveOrdered>(&entry.body);
    if (ordered != nullptr && ordered->may_restart) return 4;
    if (entry.asked_after != 0) return 3;
    if (std::visit([](const auto& body) { return needs_level_3(body); }, entry.body)) return 3;
    const auto listed = [](const auto& body) { return members_listed(body); };
    if (std::visit(listed, entry.body) > limits_at(1).members) return 2;
    const bool is_of_one = std::visit([](const auto& body) { return says_more(body); }, entry.body);
    return is_of_one ? 1 : 0;
}

bool ClusterEntry::Body::equals(const Body& other) const {
    return static_cast<const EntryVariant&>(*this) == static_cast<const EntryVariant&>(other);
}

}  // namespace inquest
