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
bool says_more(const Invited& said) { return said.member.machine != MachineId{}; }
bool says_more(const IncarnationBegun& said) { return said.machine != MachineId{}; }
bool says_more(const FenceDeviceSet& said) { return !said.device.covers.empty(); }
bool says_more(const VmGuarded& said) {
    return !said.settings.disks.empty() || said.settings.shutdown_timeout != Duration::zero();
}
bool says_more(const VmWanted& said) { return said.from_agreed; }
bool says_more(const VmFailed& said) {
    return !said.why.empty() || said.what == VmFailure::What::shut_down;
}
bool says_more(const VmReleased& said) { return !said.how.empty(); }
bool says_more(const Condemned& said) { return said.cause != Cause::silence; }
bool says_more(const HoldLifted& said) { return said.last_fence_age.has_value(); }
bool says_more(const FenceBegun& said) { return said.last_fence_age.has_value(); }
bool says_more(const AddressSet&) { return true; }
bool says_more(const LevelSet&) { return true; }
bool says_more(const VmFollowed&) { return true; }
bool says_more(const VmDrifted&) { return true; }

/// The length of its longest list of members.
template <typename Said>
std::size_t members_listed(const Said&) {
    return 0;
}
std::size_t members_listed(const VmGuarded& said) { return said.settings.allowed.size(); }
std::size_t members_listed(const FenceDeviceSet& said) {
    return std::max(said.device.plugs.size(), said.device.run_by.size());
}

/// True if the entry uses a sentence or a field of level 3.
template <typename Said>
bool needs_level_3(const Said&) {
    return false;
}
bool needs_level_3(const NoChange&) { return true; }
bool needs_level_3(const UnfencingBegun&) { return true; }
bool needs_level_3(const OrderEnded&) { return true; }
bool needs_level_3(const VmHandedBack&) { return true; }
bool needs_level_3(const HoldSet&) { return true; }
bool needs_level_3(const EnforcementSet&) { return true; }
bool needs_level_3(const PowerSeen&) { return true; }
bool needs_level_3(const MaintenanceSet& said) { return said.keeps_vms; }
bool needs_level_3(const Condemned& said) { return said.is_confirmed_off; }
bool needs_level_3(const FenceBegun& said) { return said.seen_off; }
bool needs_level_3(const Acquitted& said) { return said.waited != Duration::zero(); }
bool needs_level_3(const FencePlanSet& said) { return said.plan.any_outlet_suffices; }
bool needs_level_3(const VmMoveFailed&) { return true; }
bool needs_level_3(const OvercommitSet&) { return true; }
bool is_long(const VmDefinition& text) {
    return text.bytes() > limits_at(2).definition_bytes_of_vm;
}
bool needs_level_3(const DefinitionPart& said) { return is_long(said.whole); }
bool needs_level_3(const VmGuarded& said) {
    return said.annex || said.keeps_definition || is_long(said.settings.definition) ||
           said.name.size() > limits_at(2).vm_name_bytes;
}
bool needs_level_3(const VmFollowed& said) {
    return said.annex || !said.name.empty() || is_long(said.definition);
}
bool needs_level_3(const VmGiven& said) { return said.has_copy; }
bool needs_level_3(const VmReleased& said) { return said.migrated_to != nobody; }
bool needs_level_3(const VmFailed& said) { return said.what > VmFailure::What::shut_down; }
bool needs_level_3(const VmUnguarded& said) { return said.keeper != nobody; }
bool needs_level_3(const VmWanted& said) { return said.from != nobody || said.is_live_only; }

template <typename... Said>
bool is_one_of(const ClusterEntry& entry) {
    return (std::holds_alternative<Said>(entry.body) || ...);
}

}  // namespace

bool is_node_report(const ClusterEntry& entry) {
    return is_one_of<IncarnationBegun, SelfFencingSet, NoVmsDeclared, FenceResultRecorded,
                     UnfencingBegun, OrderEnded, VmReleased, VmFailed, VmFollowed, VmDrifted,
                     VmMoveFailed, VmHandedBack, EnforcementSet>(entry);
}

Level level_of(const ClusterEntry& entry) {
    if (entry.asked_after != 0) return 3;
    if (std::visit([](const auto& said) { return needs_level_3(said); }, entry.body)) return 3;
    const auto listed = [](const auto& said) { return members_listed(said); };
    if (std::visit(listed, entry.body) > limits_at(1).members) return 2;
    const bool is_of_one = std::visit([](const auto& said) { return says_more(said); }, entry.body);
    return is_of_one ? 1 : 0;
}

bool ClusterEntry::Body::equals(const Body& other) const {
    return static_cast<const Sentence&>(*this) == static_cast<const Sentence&>(other);
}

}  // namespace inquest
