#include "heartbeat/core/cluster/member_rules.hpp"

#include "heartbeat/core/cluster/expected_votes.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/former_contradictions.hpp"
#include "heartbeat/core/cluster/key_rules.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/successor_rules.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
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

/// Whether a member can have a vote at all.
Refusal check_vote(const ClusterState& state, const AgreedMember& member) {
    if (member.may_vote == Vote::no || member.join_state == AgreedMember::JoinState::invited)
        return Refusal::invalid_state;
    return state.votes() < voters_max ? Refusal::none : Refusal::no_room;
}

/// The target of a move may hold the VM's only copy before it owns the VM.
bool receives_any(const ClusterState& state, const AgreedMember& member) {
    return !member.condemnation && std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return vm.destination == member.id && vm.target_role == TargetRole::running &&
               (vm.owner || vm.last_migration);
    });
}

/// Checks that a member can be the cluster's only survivor.
Refusal check_survivor(const AgreedMember& survivor) {
    const bool joined = survivor.join_state == AgreedMember::JoinState::joined;
    return joined && survivor.may_vote == Vote::yes ? Refusal::none : Refusal::invalid_state;
}

/// A removed node may stay off for longer than the members accept its key.
void keep_notice_key(ClusterState& state) {
    if (state.level >= 4 && !state.keys.empty()) state.notice_key = state.keys.front();
}

}  // namespace

EntryRefusal invite_member(ClusterState& state, const Invited& invited) {
    const AgreedMember& member = invited.member;
    if (state.members.size() >= limits_at(state.level).members || state.next_id() == no_member_id)
        return Refusal::no_room;
    if (member.id != state.next_id()) return Refusal::id_taken;
    if (!name_fits(member.name)) return Refusal::malformed;
    if (state.member(member.name) != nullptr) return Refusal::name_taken;
    if (!state.members.empty() && has_begun(member)) return Refusal::malformed;
    if (member.condemnation || member.self_fencing || member.fence != FenceTopology{} ||
        member.machine != MachineId{} || !member.unfencings.empty() || member.pending_fence ||
        !member.failures.empty() || member.power_on || member.powered_on_at ||
        member.revocation_index != 0 || member.enforcement != Enforcement::on || member.keeps_vms ||
        !member.reported_on.empty() || member.departure != Departure::none)
        return Refusal::malformed;
    if (const Refusal refusal = check_addresses(state, member.id, member.addresses);
        refusal != Refusal::none)
        return refusal;
    state.members.push_back(member);
    state.newest_id = member.id;
    if (state.level < keyless_token_level) note_token(state);
    pass_rules_to_successors(state);
    // The new machine may have taken over the outlets, or the address of the BMC.
    for (RemovedMachine& machine : state.removed_machines) machine.power.clear();
    return Refusal::none;
}

EntryRefusal reinvite_member(ClusterState& state, const Reinvited& reinvited) {
    AgreedMember* member = state.member(reinvited.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->join_state == AgreedMember::JoinState::joined) return Refusal::joined_already;
    const Refusal refusal = check_addresses(state, reinvited.member, reinvited.addresses);
    member->role = reinvited.role;
    member->may_vote = reinvited.may_vote;
    member->invitation = reinvited.invitation;
    member->addresses = reinvited.addresses;
    member->token_expires = reinvited.token_expires;
    member->token_user = {};
    if (state.level < keyless_token_level) note_token(state);
    return refusal;
}

EntryRefusal set_address(ClusterState& state, const AddressSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    std::vector<PathAddress>& all = member->addresses;
    if (std::find(all.begin(), all.end(), set.address) != all.end()) return Refusal::already;
    std::erase_if(all, [&](const PathAddress& old) { return old.path == set.address.path; });
    const auto is_later = [&](const PathAddress& other) { return set.address.path < other.path; };
    all.insert(std::find_if(all.begin(), all.end(), is_later), set.address);
    return check_addresses(state, set.member, all);
}

EntryRefusal use_token(ClusterState& state, const TokenUsed& used) {
    AgreedMember* member = state.member(used.member);
    if (member == nullptr) return Refusal::no_member;
    if (used.user == SecretDigest{}) return Refusal::malformed;
    if (member->invitation != used.invitation) return Refusal::wrong_invitation;
    if (member->token_user == used.user) return Refusal::already;
    if (is_token_used(*member)) return Refusal::joined_already;
    member->token_user = used.user;
    return Refusal::none;
}

EntryRefusal join_member(ClusterState& state, const Joined& joined) {
    AgreedMember* member = state.member(joined.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->join_state == AgreedMember::JoinState::joined) return Refusal::joined_already;
    if (member->invitation != joined.digest) return Refusal::wrong_invitation;
    member->join_state = AgreedMember::JoinState::joined;
    return Refusal::none;
}

EntryRefusal set_vote(ClusterState& state, const VoteSet& set) {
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

EntryRefusal set_maintenance(ClusterState& state, const MaintenanceSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    if (set.keeps_vms && set.maintenance == Maintenance::off) return Refusal::malformed;
    if (member->maintenance == set.maintenance && member->keeps_vms == set.keeps_vms)
        return Refusal::already;
    member->maintenance = set.maintenance;
    member->keeps_vms = set.keeps_vms;
    return Refusal::none;
}

EntryRefusal remove_member(ClusterState& state, const Removed& removed) {
    const AgreedMember* member = state.member(removed.member);
    if (member == nullptr) return Refusal::no_member;
    if (!others_vote(state, removed.member)) return Refusal::last_member;
    if (owns_any(state, removed.member)) return Refusal::owned;
    if (state.level >= 3 && receives_any(state, *member)) return Refusal::moving;
    if (const Refusal refusal = keep_unproven_cut(state, *member); refusal != Refusal::none)
        return refusal;
    if (has_begun(*member)) keep_notice_key(state);
    clear_fenced_ownerships(state, removed.member);
    state.tombstones.push_back({member->id, member->name, state.index});
    keep_newest(state.tombstones, tombstones_max);
    keep_contradictions(state, *member);
    state.members.erase(state.members.begin() + (member - state.members.data()));
    forget_in_devices(state, removed.member);
    forget_in_unguarded(state.vms, removed.member);
    return add_key(state, removed.key);
}

/// The old key stays behind the new one, so that returning nodes can receive their removal notice.
/// It allows them nothing else, because they are no longer members.
EntryRefusal recover_cluster(ClusterState& state, const Recovered& recovered) {
    if (recovered.generation != state.generation + 1) return Refusal::other_generation;
    const AgreedMember* found = state.member(recovered.survivor);
    if (found == nullptr) return Refusal::no_member;
    if (!name_fits(recovered.user)) return Refusal::malformed;
    AgreedMember survivor = *found;
    if (const Refusal refusal = check_survivor(survivor); refusal != Refusal::none) return refusal;
    keep_excluded_leases(state, survivor.id);
    for (const AgreedMember& member : state.members) {
        if (member.id == survivor.id) continue;
        state.tombstones.push_back({member.id, member.name, state.index});
        keep_contradictions(state, member);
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
    keep_notice_key(state);
    if (const Refusal refusal = add_key(state, recovered.key); refusal != Refusal::none)
        return refusal;
    std::swap(state.keys.front(), state.keys.back());
    state.key_waiting = {};
    return Refusal::none;
}

}  // namespace inquest
