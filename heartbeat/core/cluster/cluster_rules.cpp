#include "heartbeat/core/cluster/cluster_rules.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/cluster/boot_rules.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/departure_rules.hpp"
#include "heartbeat/core/cluster/expected_votes.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/core/cluster/key_rules.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/member_rules.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/stored_settings.hpp"
#include "heartbeat/core/cluster/successor_rules.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/cluster/unfencing_rules.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_settings_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/false_offs.hpp"

#include <algorithm>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

/// True if the configuration will be valid once all invited members have joined. An empty cluster
/// has nothing to check.
bool sound(const ClusterState& state) {
    if (state.members.empty()) return true;
    ClusterConfig cluster = configuration(state);
    const std::vector<MemberId> voting = expected_votes(state, Counting::invited_too);
    for (MemberConfig& member : cluster.members)
        member.votes = std::find(voting.begin(), voting.end(), member.id) != voting.end();
    if (state.level >= 5 && !false_offs(cluster).empty()) return false;
    const std::vector<Problem> found = problems(cluster);
    return std::none_of(found.begin(), found.end(), [](const Problem& problem) {
        return problem.severity == Problem::Severity::error;
    });
}

// ---- The rule for each kind of entry ------------------------------------------------------------
//
// Each may leave the state half changed when it refuses: apply() works on a copy.

Refusal make(ClusterState& state, const Founded& founded) {
    if (state.founded()) return Refusal::founded_already;
    state.name = founded.name;
    state.uuid = founded.uuid;
    state.timing = founded.timing;
    state.timing_index = state.index;
    state.generation = 1;
    return name_fits(founded.name) ? Refusal::none : Refusal::malformed;
}

Refusal make(ClusterState& state, const PathSet& set) {
    const std::size_t position = set.path.value;
    if (position > state.paths.size()) return Refusal::no_path;
    if (position >= paths_max) return Refusal::no_room;
    if (set.settings.port == 0 || !name_fits(set.settings.name) || !name_fits(set.settings.fate))
        return Refusal::malformed;
    if (position == state.paths.size()) {
        state.paths.push_back(set.settings);
        return Refusal::none;
    }
    AgreedPath& path = state.paths[position];
    if (path == set.settings) return Refusal::already;
    if (path.name != set.settings.name || path.kind != set.settings.kind)
        return Refusal::kind_fixed;
    path = set.settings;
    return Refusal::none;
}

/// An open watchdog keeps its settings until its machine reboots.
bool every_watchdog_keeps(const ClusterState& state, const Timing& timing) {
    if (timing.watchdog >= state.timing.watchdog) return true;
    return std::all_of(state.members.begin(), state.members.end(), [&](const auto& member) {
        return !member.self_fencing ||
               member.self_fencing->watchdog.reset_within <= timing.watchdog;
    });
}

Refusal make(ClusterState& state, const TimingSet& set) {
    if (state.timing == set.timing) return Refusal::already;
    if (!every_watchdog_keeps(state, set.timing)) return Refusal::invalid_state;
    state.timing = set.timing;
    state.timing_index = state.index;
    lengthen_self_fencing(state);
    return Refusal::none;
}

Refusal make(ClusterState& state, const ArmedSet& set) {
    if (state.armed == set.armed) return Refusal::already;
    state.armed = set.armed;
    if (state.level >= 3) follow_arming(state);
    return Refusal::none;
}

// member_rules.hpp has the entries about members.
Refusal make(ClusterState& state, const Invited& payload) { return invite_member(state, payload); }
Refusal make(ClusterState& state, const Reinvited& payload) {
    return reinvite_member(state, payload);
}
Refusal make(ClusterState& state, const AddressSet& payload) { return set_address(state, payload); }
Refusal make(ClusterState& state, const TokenUsed& payload) { return use_token(state, payload); }
Refusal make(ClusterState& state, const Joined& payload) { return join_member(state, payload); }
Refusal make(ClusterState& state, const VoteSet& payload) { return set_vote(state, payload); }
Refusal make(ClusterState& state, const MaintenanceSet& payload) {
    return set_maintenance(state, payload);
}
Refusal make(ClusterState& state, const Removed& payload) { return remove_member(state, payload); }
Refusal make(ClusterState& state, const Recovered& payload) {
    return recover_cluster(state, payload);
}
// key_rules.hpp has those about cluster keys.
Refusal make(ClusterState& state, const KeyAdded& payload) {
    return add_waiting_key(state, payload);
}
Refusal make(ClusterState& state, const KeyTakesOver& payload) {
    return activate_key(state, payload);
}
// boot_rules.hpp has the one about a new boot.
Refusal make(ClusterState& state, const IncarnationBegun& payload) {
    return begin_incarnation(state, payload);
}
// condemnation_rules.hpp has those about condemnations.
Refusal make(ClusterState& state, const Condemned& payload) { return condemn(state, payload); }
Refusal make(ClusterState& state, const Acquitted& payload) { return acquit(state, payload); }
Refusal make(ClusterState& state, const ConfirmedOff& payload) {
    return confirm_off(state, payload);
}
Refusal make(ClusterState& state, const ConfirmationRevoked& payload) {
    return revoke_confirmation(state, payload);
}
Refusal make(ClusterState& state, const HoldLifted& payload) { return lift_hold(state, payload); }
Refusal make(ClusterState& state, const HoldSet& payload) { return set_hold(state, payload); }
Refusal make(ClusterState& state, const SelfFenceElapsed& payload) {
    return self_fence_elapsed(state, payload);
}
Refusal make(ClusterState& state, const NoVmsDeclared& payload) {
    return declare_no_vms(state, payload);
}
// fence_rules.hpp has those about devices, plans and attempts.
Refusal make(ClusterState& state, const FenceDeviceSet& payload) {
    return set_device(state, payload);
}
Refusal make(ClusterState& state, const FenceDeviceDropped& payload) {
    return drop_device(state, payload);
}
Refusal make(ClusterState& state, const FencePlanSet& payload) { return set_plan(state, payload); }
Refusal make(ClusterState& state, const FenceRateLimitSet& payload) {
    return set_storm_guard(state, payload);
}
Refusal make(ClusterState& state, const FenceBegun& payload) { return begin_fence(state, payload); }
Refusal make(ClusterState& state, const FenceResultRecorded& payload) {
    return record_fence_result(state, payload);
}
Refusal make(ClusterState& state, const PowerReported& payload) {
    return record_power(state, payload);
}
// contradiction_rules.hpp has those about devices that do not switch their node.
Refusal make(ClusterState& state, const ShutdownSet& payload) {
    return set_shutdown(state, payload);
}
Refusal make(ClusterState& state, const HardwareReported& payload) {
    return record_hardware(state, payload);
}
Refusal make(ClusterState& state, const DevicesContradicted& payload) {
    return contradict(state, payload);
}
Refusal make(ClusterState& state, const DevicesConfirmed& payload) {
    return confirm_devices(state, payload);
}
Refusal make(ClusterState& state, const PowerOffChecked& payload) {
    return check_power_off(state, payload);
}
Refusal make(ClusterState& state, const ContradictionEnded& payload) {
    return end_contradiction(state, payload);
}

Refusal make(ClusterState& state, const RemovedMachineOff& payload) {
    return prove_removed_off(state, payload);
}

// unfencing_rules.hpp has those about a node that lifts its own storage cut.
Refusal make(ClusterState& state, const UnfencingBegun& payload) {
    return begin_unfencing(state, payload);
}
Refusal make(ClusterState& state, const OrderEnded& payload) { return end_order(state, payload); }
// self_fencing_rules.hpp has those about self-fencing times.
Refusal make(ClusterState& state, const SelfFencingSet& payload) {
    return set_self_fencing(state, payload);
}
Refusal make(ClusterState& state, const EnforcementSet& payload) {
    return set_enforcement(state, payload);
}
// vm_rules.hpp and vm_settings_rules.hpp have those about guarded VMs.
Refusal make(ClusterState& state, const DefinitionPart& payload) {
    return take_definition(state, payload);
}
Refusal make(ClusterState& state, const VmGuarded& payload) { return guard(state, payload); }
Refusal make(ClusterState& state, const VmUnguarded& payload) { return unguard(state, payload); }
Refusal make(ClusterState& state, const VmUnguardDone& payload) {
    return finish_unguard(state, payload);
}
Refusal make(ClusterState& state, const VmTargetSet& payload) { return set_target(state, payload); }
Refusal make(ClusterState& state, const ClusterTargetSet& payload) {
    return set_cluster_target(state, payload);
}
Refusal make(ClusterState& state, const VmAssigned& payload) {
    return assign_owner(state, payload);
}
Refusal make(ClusterState& state, const VmReleased& payload) { return release(state, payload); }
Refusal make(ClusterState& state, const VmFailed& payload) {
    return record_failure(state, payload);
}
Refusal make(ClusterState& state, const VmProgressed& payload) {
    return record_progress(state, payload);
}
Refusal make(ClusterState& state, const VmStartupChanged& payload) {
    return record_startup(state, payload);
}
Refusal make(ClusterState& state, const VmRedefined& payload) { return redefine(state, payload); }
Refusal make(ClusterState& state, const VmDrifted& payload) { return record_drift(state, payload); }
Refusal make(ClusterState& state, const VmMoveFailed& payload) { return fail_move(state, payload); }
Refusal make(ClusterState& state, const VmHandover& payload) { return hand_over(state, payload); }
Refusal make(ClusterState& state, const OvercommitSet& payload) {
    if (payload.percent > overcommit_percent_max) return Refusal::malformed;
    const bool is_same =
        std::exchange(state.overcommit_percent, payload.percent) == payload.percent;
    return is_same ? Refusal::already : Refusal::none;
}
Refusal make(ClusterState& state, const RecoveryPolicySet& payload) {
    return set_recovery_policy(state, payload);
}
Refusal make(ClusterState& state, const VmMoveOrdered& payload) {
    return order_move(state, payload);
}
Refusal make(ClusterState& state, const NotifyTarget& payload) {
    if (!is_valid_name(payload.name) || payload.settings.size() > notify_text_bytes_max)
        return Refusal::malformed;
    std::vector<NotifyTarget>& all = state.notify_targets;
    if (std::ranges::count(all, payload) > 0) return Refusal::already;
    const auto removed =
        std::erase_if(all, [&](const NotifyTarget& one) { return one.name == payload.name; });
    if (payload.settings.empty()) return removed == 0 ? Refusal::already : Refusal::none;
    if (all.size() >= notify_targets_max) return Refusal::no_room;
    all.push_back(payload);
    return Refusal::none;
}
Refusal make(ClusterState&, const Notified&) { return Refusal::none; }
Refusal make(ClusterState& state, const FindingMuted& payload) {
    if (!is_valid_name(payload.code)) return Refusal::malformed;
    std::erase_if(state.mutes, [&](const FindingMuted& one) {
        return (one.code == payload.code && one.subject == payload.subject) ||
               one.wall_seconds + one.length_seconds <= payload.wall_seconds;
    });
    if (payload.length_seconds == 0) return Refusal::none;
    if (state.mutes.size() >= mutes_max) return Refusal::no_room;
    state.mutes.push_back(payload);
    return Refusal::none;
}
Refusal make(ClusterState& state, const PowerOnSet& payload) {
    return set_power_on(state, payload);
}

/// A level above this program's is never judged here: the member stops participating first.
Refusal make(ClusterState& state, const LevelSet& set) {
    if (set.version.empty() || set.version.size() > version_name_bytes_max)
        return Refusal::malformed;
    if (set.level <= state.level || set.level > supported_level) return Refusal::old_level;
    // Earlier levels spare every node in maintenance, and an administrator may rely on that.
    for (AgreedMember& member : state.members) {
        if (state.level < 3 && set.level >= 3)
            member.keeps_vms = member.maintenance == Maintenance::on;
    }
    renew_settings(state, set.level);
    if (std::exchange(state.level, set.level) < 4 && set.level >= 4) note_earlier_tokens(state);
    pass_rules_to_successors(state);
    return Refusal::none;
}

Refusal make(ClusterState&, const NoChange& payload) {
    return settles_request(payload.outcome) && payload.outcome != Refusal::none
               ? payload.outcome
               : Refusal::malformed;
}

/// True if the entry reports on another member what only that member can know.
bool speaks_for_another(const ClusterEntry& entry) {
    if (const auto* set = std::get_if<SelfFencingSet>(&entry.body))
        return set->member != entry.asked_by;
    if (const auto* set = std::get_if<EnforcementSet>(&entry.body))
        return set->member != entry.asked_by;
    if (const auto* payload = std::get_if<NoVmsDeclared>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<FenceResultRecorded>(&entry.body))
        return payload->by != entry.asked_by;
    if (const auto* payload = std::get_if<VmAssigned>(&entry.body))
        return payload->is_claim && payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmReleased>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmFailed>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmGuarded>(&entry.body))
        return payload->running && payload->running->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmUnguarded>(&entry.body))
        return payload->owner != no_member_id && payload->owner != entry.asked_by;
    if (const auto* payload = std::get_if<VmRedefined>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmProgressed>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmDrifted>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmMoveFailed>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmHandover>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmUnguardDone>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<UnfencingBegun>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<ShutdownSet>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<HardwareReported>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<PowerOnSet>(&entry.body))
        return payload->step.by != entry.asked_by;
    if (const auto* payload = std::get_if<OrderEnded>(&entry.body))
        return payload->waited == Duration::zero() && payload->member != entry.asked_by;
    return false;
}

/// True for entries that change the configuration, which must then be validated again.
template <typename Body>
constexpr bool shapes_configuration =
    std::is_same_v<Body, PathSet> || std::is_same_v<Body, TimingSet> ||
    std::is_same_v<Body, Invited> || std::is_same_v<Body, Reinvited> ||
    std::is_same_v<Body, Founded> || std::is_same_v<Body, FenceDeviceSet> ||
    std::is_same_v<Body, FencePlanSet> || std::is_same_v<Body, FenceRateLimitSet> ||
    std::is_same_v<Body, AddressSet>;

/// A node asks to join before it has any of the log, and joins only once anyway.
bool is_too_old(const ClusterState& state, const ClusterEntry& entry) {
    return state.level >= 3 && entry.request != RequestId{} &&
           !std::holds_alternative<Joined>(entry.body) && has_forgotten(state, entry.asked_after);
}

/// Earlier levels stored no expiry, so their invitations get one more day.
void date_invitations(ClusterState& state, std::int64_t wall_seconds) {
    constexpr std::int64_t day = 86'400;
    for (AgreedMember& member : state.members) {
        if (member.join_state == AgreedMember::JoinState::invited && member.token_expires == 0)
            member.token_expires = std::min(wall_seconds, INT64_MAX - day) + day;
    }
}

Refusal make(ClusterState& state, const ClusterEntry& entry) {
    if (entry.request != RequestId{} && state.request(entry.request) != nullptr)
        return Refusal::repeated;
    if (is_too_old(state, entry)) return Refusal::too_old;
    if (speaks_for_another(entry)) return Refusal::malformed;
    const bool raises_level = std::holds_alternative<LevelSet>(entry.body);
    if (level_of(entry) > state.level && !raises_level) return Refusal::old_level;
    return std::visit(
        [&](const auto& body) {
            using Body = std::decay_t<decltype(body)>;
            if (!std::is_same_v<Body, Founded> && !state.founded()) return Refusal::not_founded;
            const Refusal refusal = make(state, body);
            if (raises_level && state.level >= 4) date_invitations(state, entry.wall_seconds);
            if (raises_level && state.level >= 5) adopt_saved_memory(state);
            if (refusal == Refusal::none) settle_handovers(state);
            if (refusal != Refusal::none || !shapes_configuration<Body>) return refusal;
            return sound(state) ? Refusal::none : Refusal::invalid_state;
        },
        entry.body);
}

/// A refused entry leaves the state as it was. A failover commits an assignment for each VM, so an
/// assignment saves only the VM that assign_owner() changes.
Refusal make_or_undo(ClusterState& state, const ClusterEntry& entry) {
    const auto* assigned = std::get_if<VmAssigned>(&entry.body);
    if (GuardedVm* vm = assigned == nullptr ? nullptr : state.vms.vm(assigned->uuid)) {
        GuardedVm saved = *vm;
        const Refusal outcome = make(state, entry);
        if (outcome != Refusal::none) *vm = std::move(saved);
        return outcome;
    }
    ClusterState next = state;
    const Refusal outcome = make(next, entry);
    if (outcome == Refusal::none) state = std::move(next);
    return outcome;
}

}  // namespace

bool has_forgotten(const ClusterState& state, std::uint64_t after_index) {
    return state.requests.size() >= requests_max && after_index < state.requests.front().index - 1;
}

EntryRefusal check(const ClusterState& state, const ClusterEntry& entry) {
    ClusterState trial = state;
    return make(trial, entry);
}

EntryRefusal apply(ClusterState& state, std::uint64_t index, const ClusterEntry& entry,
                   std::span<const std::byte> bytes) {
    skip_entry(state, index, bytes);
    const Refusal outcome = make_or_undo(state, entry);
    if (entry.request != RequestId{} && settles_request(outcome)) {
        state.requests.push_back({entry.request, outcome, index});
        keep_newest(state.requests, requests_max);
    }
    return outcome;
}

void skip_entry(ClusterState& state, std::uint64_t index, std::span<const std::byte> bytes) {
    INQUEST_ASSERT(index > state.index);
    Digest digest(state.hash);
    digest.add(index);
    digest.add(bytes);
    state.index = index;
    state.hash = digest.value();
}

}  // namespace inquest
