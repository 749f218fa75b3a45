#include "heartbeat/core/cluster/cluster_rules.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/expected_votes.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/unfencing_rules.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

/// True if another member than `member` votes. The voters are Raft's configuration, which must
/// never become empty.
bool others_vote(const ClusterState& state, MemberId member) {
    return std::any_of(state.members.begin(), state.members.end(), [&](const AgreedMember& other) {
        return other.id != member && other.votes == Vote::yes;
    });
}

/// True if the configuration will be valid once all invited members have joined. An empty cluster
/// has nothing to check.
bool sound(const ClusterState& state) {
    if (state.members.empty()) return true;
    ClusterConfig cluster = configuration(state);
    const std::vector<MemberId> voting = expected_votes(state, Counting::invited_too);
    for (MemberConfig& member : cluster.members)
        member.votes = std::find(voting.begin(), voting.end(), member.id) != voting.end();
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

/// Checks the addresses for member `id`.
Refusal check_addresses(const ClusterState& state, MemberId id,
                        const std::vector<PathAddress>& addresses) {
    for (std::size_t i = 0; i < addresses.size(); ++i) {
        const PathAddress& address = addresses[i];
        if (address.path.value >= state.paths.size()) return Refusal::no_path;
        if (i > 0 && !(addresses[i - 1].path < address.path)) return Refusal::malformed;
        if (address.address.empty() || address.address.size() > address_bytes_max)
            return Refusal::malformed;
        // On a link each node names an interface of its own.
        if (state.paths[address.path.value].kind == PathKind::l2) continue;
        for (const AgreedMember& member : state.members) {
            if (member.id != id && std::find(member.addresses.begin(), member.addresses.end(),
                                             address) != member.addresses.end())
                return Refusal::address_taken;
        }
    }
    return Refusal::none;
}

/// Only the founder is a joined voter from its first entry on. All others are invited, join, and
/// then get a vote.
bool has_begun(const AgreedMember& member) {
    return member.votes == Vote::yes || member.join_state == AgreedMember::JoinState::joined ||
           member.boot_tag != 0;
}

Refusal make(ClusterState& state, const Invited& invited) {
    const AgreedMember& member = invited.member;
    if (state.members.size() >= limits_at(state.level).members || state.next_id() == no_member_id)
        return Refusal::no_room;
    if (member.id != state.next_id()) return Refusal::id_taken;
    if (!name_fits(member.name)) return Refusal::malformed;
    if (state.member(member.name) != nullptr) return Refusal::name_taken;
    if (!state.members.empty() && has_begun(member)) return Refusal::malformed;
    if (member.condemnation || member.self_fencing || member.fence != FenceTopology{} ||
        member.machine != MachineId{} || !member.unfencings.empty() || member.pending_fence ||
        member.revocation_index != 0 || member.enforcement != Enforcement::on || member.keeps_vms ||
        !member.reported_on.empty())
        return Refusal::malformed;
    if (const Refusal refusal = check_addresses(state, member.id, member.addresses);
        refusal != Refusal::none)
        return refusal;
    state.members.push_back(member);
    state.newest_id = member.id;
    return Refusal::none;
}

Refusal make(ClusterState& state, const Reinvited& reinvited) {
    AgreedMember* member = state.member(reinvited.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->join_state == AgreedMember::JoinState::joined) return Refusal::joined_already;
    const Refusal refusal = check_addresses(state, reinvited.member, reinvited.addresses);
    member->role = reinvited.role;
    member->may_vote = reinvited.may_vote;
    member->invitation = reinvited.invitation;
    member->addresses = reinvited.addresses;
    return refusal;
}

Refusal make(ClusterState& state, const AddressSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    std::vector<PathAddress>& all = member->addresses;
    if (std::find(all.begin(), all.end(), set.address) != all.end()) return Refusal::already;
    std::erase_if(all, [&](const PathAddress& old) { return old.path == set.address.path; });
    const auto is_later = [&](const PathAddress& other) { return set.address.path < other.path; };
    all.insert(std::find_if(all.begin(), all.end(), is_later), set.address);
    return check_addresses(state, set.member, all);
}

Refusal make(ClusterState& state, const Joined& joined) {
    AgreedMember* member = state.member(joined.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->join_state == AgreedMember::JoinState::joined) return Refusal::joined_already;
    if (member->invitation != joined.digest) return Refusal::wrong_invitation;
    member->join_state = AgreedMember::JoinState::joined;
    return Refusal::none;
}

/// Whether a member can have a vote at all.
Refusal check_vote(const ClusterState& state, const AgreedMember& member) {
    if (member.may_vote == Vote::no || member.join_state == AgreedMember::JoinState::invited)
        return Refusal::invalid_state;
    return state.votes() < voters_max ? Refusal::none : Refusal::no_room;
}

Refusal make(ClusterState& state, const VoteSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->votes == set.votes) return Refusal::already;
    if (set.votes == Vote::no && !others_vote(state, set.member)) return Refusal::last_member;
    if (set.votes == Vote::yes) {
        const Refusal refusal = check_vote(state, *member);
        if (refusal != Refusal::none) return refusal;
    }
    member->votes = set.votes;
    return Refusal::none;
}

/// The new key follows the signing key. It replaces any key there, since all members sign with the
/// first.
Refusal add_key(ClusterState& state, const AgreedKey& added) {
    const auto same = [&](const AgreedKey& key) {
        return key.number == added.number || key.key == added.key;
    };
    if (added.number == KeyNumber{}) return Refusal::malformed;
    if (std::any_of(state.keys.begin(), state.keys.end(), same)) return Refusal::key_taken;
    state.keys.resize(std::min<std::size_t>(state.keys.size(), 1));
    state.keys.push_back(added);
    state.key_waiting = state.keys.size() > 1 ? added.number : KeyNumber{};
    return Refusal::none;
}

/// The target of a move may hold the VM's only copy before it owns the VM.
bool receives_any(const ClusterState& state, const AgreedMember& member) {
    return !member.condemnation && std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return vm.destination == member.id && vm.target_role == TargetRole::running &&
               (vm.owner || vm.last_migration);
    });
}

Refusal make(ClusterState& state, const Removed& removed) {
    const AgreedMember* member = state.member(removed.member);
    if (member == nullptr) return Refusal::no_member;
    if (!others_vote(state, removed.member)) return Refusal::last_member;
    if (owns_any(state, removed.member)) return Refusal::owned;
    if (state.level >= 3 && receives_any(state, *member)) return Refusal::moving;
    clear_fenced_ownerships(state, removed.member);
    state.tombstones.push_back({member->id, member->name, state.index});
    keep_newest(state.tombstones, tombstones_max);
    state.members.erase(state.members.begin() + (member - state.members.data()));
    forget_in_devices(state, removed.member);
    forget_in_unguarded(state.vms, removed.member);
    return add_key(state, removed.key);
}

Refusal make(ClusterState& state, const KeyAdded& added) {
    return state.key_waiting == KeyNumber{} ? add_key(state, added.key) : Refusal::key_in_use;
}

Refusal make(ClusterState& state, const KeyTakesOver& taking) {
    if (state.keys.empty() || taking.number == KeyNumber{}) return Refusal::no_key;
    if (state.keys.front().number == taking.number) return Refusal::already;
    if (state.key_waiting != taking.number) return Refusal::no_key;
    std::swap(state.keys[0], state.keys[1]);
    state.key_waiting = {};
    return Refusal::none;
}

Refusal make(ClusterState& state, const ArmedSet& set) {
    if (state.armed == set.armed) return Refusal::already;
    state.armed = set.armed;
    if (state.level >= 3) follow_arming(state);
    return Refusal::none;
}

Refusal make(ClusterState& state, const MaintenanceSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    if (set.keeps_vms && set.maintenance == Maintenance::off) return Refusal::malformed;
    if (member->maintenance == set.maintenance && member->keeps_vms == set.keeps_vms)
        return Refusal::already;
    member->maintenance = set.maintenance;
    member->keeps_vms = set.keeps_vms;
    return Refusal::none;
}

/// The same kernel boot means the same machine, even if the id in its state folder has changed.
Refusal know_machine(AgreedMember& member, const IncarnationBegun& begun) {
    if (begun.boot_tag != member.boot_tag) return Refusal::other_boot;
    if (begun.machine == member.machine || begun.machine == MachineId{}) return Refusal::already;
    member.machine = begun.machine;
    return Refusal::none;
}

/// True if the previous boot ran on another machine, where it may still be running.
bool is_other_machine(const AgreedMember& member, const IncarnationBegun& begun) {
    return member.machine != MachineId{} && begun.machine != member.machine;
}

Refusal make(ClusterState& state, const IncarnationBegun& begun) {
    AgreedMember* member = state.member(begun.member);
    if (member == nullptr) return Refusal::no_member;
    if (begun.incarnation == Incarnation{} || begun.boot_tag == 0) return Refusal::malformed;
    if (begun.incarnation < member->incarnation) return Refusal::old_incarnation;
    // An invitation's incarnation is only a floor: no boot has that number, and none may take it.
    if (begun.incarnation == member->incarnation && member->boot_tag == 0)
        return Refusal::old_incarnation;
    if (begun.incarnation == member->incarnation) return know_machine(*member, begun);
    if (is_other_machine(*member, begun) &&
        (owns_any(state, begun.member) || is_only_cut_off(state, *member)))
        return Refusal::other_machine;
    // A new kernel is the receipt `rebooted`. The same kernel does not prove that the VMs have
    // stopped.
    const bool is_fenced = begun.boot_tag != member->boot_tag || !member->condemnation ||
                           member->condemnation->receipt != Receipt::none;
    if (!is_fenced) return Refusal::same_kernel;
    clear_fenced_ownerships(state, begun.member);
    if (state.level >= 3) keep_open_orders(state, *member);
    member->condemnation.reset();
    member->self_fencing.reset();
    member->enforcement = Enforcement::on;
    member->reported_on.clear();
    member->incarnation = begun.incarnation;
    member->boot_tag = begun.boot_tag;
    member->machine = begun.machine;
    clear_fenced_ownerships(state, begun.member);
    return Refusal::none;
}

// condemnation_rules.hpp has the entries about condemnations.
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
// vm_rules.hpp has those about guarded VMs.
Refusal make(ClusterState& state, const DefinitionPart& payload) {
    return take_definition(state, payload);
}
Refusal make(ClusterState& state, const VmGuarded& payload) { return guard(state, payload); }
Refusal make(ClusterState& state, const VmUnguarded& payload) { return unguard(state, payload); }
Refusal make(ClusterState& state, const VmUnguardDone& payload) {
    return finish_unguard(state, payload);
}
Refusal make(ClusterState& state, const VmTargetSet& payload) { return set_target(state, payload); }
Refusal make(ClusterState& state, const VmAssigned& payload) {
    return assign_owner(state, payload);
}
Refusal make(ClusterState& state, const VmReleased& payload) { return release(state, payload); }
Refusal make(ClusterState& state, const VmFailed& payload) {
    return record_failure(state, payload);
}
Refusal make(ClusterState& state, const VmRedefined& payload) { return redefine(state, payload); }
Refusal make(ClusterState& state, const VmDrifted& payload) { return record_drift(state, payload); }
Refusal make(ClusterState& state, const VmMoveFailed& payload) { return fail_move(state, payload); }
Refusal make(ClusterState& state, const OvercommitSet& payload) {
    if (payload.percent > overcommit_percent_max) return Refusal::malformed;
    const bool is_same =
        std::exchange(state.overcommit_percent, payload.percent) == payload.percent;
    return is_same ? Refusal::already : Refusal::none;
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
    state.level = set.level;
    return Refusal::none;
}

Refusal make(ClusterState&, const NoChange& payload) {
    return settles_request(payload.outcome) && payload.outcome != Refusal::none
               ? payload.outcome
               : Refusal::malformed;
}

// ---- A majority that is lost for good -----------------------------------------------------------

/// Checks that a member can be the cluster's only survivor.
Refusal check_survivor(const AgreedMember& survivor) {
    const bool joined = survivor.join_state == AgreedMember::JoinState::joined;
    return joined && survivor.may_vote == Vote::yes ? Refusal::none : Refusal::invalid_state;
}

/// The old key stays behind the new one, so that returning nodes can receive their removal notice.
/// It allows them nothing else, because they are no longer members.
Refusal make(ClusterState& state, const Recovered& recovered) {
    if (recovered.generation != state.generation + 1) return Refusal::other_generation;
    const AgreedMember* found = state.member(recovered.survivor);
    if (found == nullptr) return Refusal::no_member;
    if (!name_fits(recovered.user)) return Refusal::malformed;
    AgreedMember survivor = *found;
    if (const Refusal refusal = check_survivor(survivor); refusal != Refusal::none) return refusal;
    for (const AgreedMember& member : state.members) {
        if (member.id == survivor.id) continue;
        state.tombstones.push_back({member.id, member.name, state.index});
        forget_in_devices(state, member.id);
        forget_in_unguarded(state.vms, member.id);
    }
    // The same administrator confirms that the others are off. No member is left to prove it.
    for (GuardedVm& vm : state.vms.list)
        if (vm.owner && vm.owner->member != survivor.id) vm.owner.reset();
    keep_newest(state.tombstones, tombstones_max);
    survivor.votes = Vote::yes;
    // The administrator has removed the voters that condemned it, so none could hear and acquit it.
    survivor.condemnation.reset();
    state.members = {survivor};
    state.generation = recovered.generation;
    state.recoveries.push_back(
        {recovered.generation, state.index, survivor.id, recovered.user, recovered.wall_seconds});
    keep_newest(state.recoveries, recoveries_max);
    if (const Refusal refusal = add_key(state, recovered.key); refusal != Refusal::none)
        return refusal;
    std::swap(state.keys.front(), state.keys.back());
    state.key_waiting = {};
    return Refusal::none;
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
    if (const auto* payload = std::get_if<VmDrifted>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmMoveFailed>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<VmUnguardDone>(&entry.body))
        return payload->member != entry.asked_by;
    if (const auto* payload = std::get_if<UnfencingBegun>(&entry.body))
        return payload->member != entry.asked_by;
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
            if (refusal != Refusal::none || !shapes_configuration<Body>) return refusal;
            return sound(state) ? Refusal::none : Refusal::invalid_state;
        },
        entry.body);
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
    ClusterState next = state;
    const Refusal outcome = make(next, entry);
    if (outcome == Refusal::none) state = std::move(next);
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
