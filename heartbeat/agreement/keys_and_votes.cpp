#include "heartbeat/agreement/keys_and_votes.hpp"

#include "heartbeat/core/cluster/expected_votes.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/detector/disk_limits.hpp"
#include "heartbeat/core/node/grant_rules.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

bool has_key(const std::vector<AgreedKey>& keys, const AgreedKey& key) {
    return std::find(keys.begin(), keys.end(), key) != keys.end();
}

/// True if the state has not reached the token's keys yet, or has dropped its signing key.
bool is_apart_from(const ClusterState& state, const std::vector<AgreedKey>& token) {
    if (!has_key(state.keys, token.front())) return true;
    const bool is_waiting = state.key_waiting != KeyNumber{};
    const AgreedKey& newest = is_waiting ? state.keys.back() : state.keys.front();
    return newest == token.front() && !has_key(state.keys, token.back());
}

KeyNumber free_key_number(const std::vector<AgreedKey>& taken) {
    std::uint8_t number = 1;
    while (std::ranges::count(taken, KeyNumber(number), &AgreedKey::number) > 0) ++number;
    return KeyNumber(number);
}

bool uses_token_keys(const Replica& replica) {
    const std::vector<AgreedKey>& token = replica.settings.keys_of_file;
    const AgreedMember* self = replica.state.member(replica.self());
    const bool joined = self != nullptr && self->join_state == AgreedMember::JoinState::joined;
    return !joined && !token.empty() && is_apart_from(replica.state, token);
}

/// A learner at this index is close enough to be promoted.
std::uint64_t promotable_from(const Replica& replica) {
    const std::uint64_t behind_max = replica.settings.ledger.caught_up_entries;
    return replica.state.index - std::min<std::uint64_t>(replica.state.index, behind_max);
}

/// True for an owner of VMs that takes no entries, as with a bad disk. If it is not heard either,
/// it returns or is condemned; in maintenance mode only a person condemns it.
bool is_left_behind(const Replica& replica, const AgreedMember& member) {
    const ClusterState& state = replica.state;
    return state.armed == Armed::yes && !member.condemnation && !replica.is_responsive(member.id) &&
           owns_any(state, member.id);
}

/// True if an owner would miss this change and then discard all grants, so that its guests end.
bool would_cost_guests(const Replica& replica, const ledger::Change& change) {
    const ledger::Members& before = replica.raft.membership().now;
    const ledger::Voters next = ledger::changed(before, change).members.voters;
    if (next == before.voters) return false;
    return std::ranges::any_of(replica.state.members, [&](const AgreedMember& member) {
        return !bridges(member.id, before.voters, next) && is_left_behind(replica, member);
    });
}

/// No command waits for a vote. So it also waits for a running owner that could bridge it: new
/// voters, which that owner does not know, must not replace all that it knows.
bool must_vote_wait(const Replica& replica, const VoteSet& vote) {
    using Kind = ledger::Change::Kind;
    const auto runs_behind = [&](const AgreedMember& member) {
        return ledger::contains(replica.reachability.heard, member.id) &&
               is_left_behind(replica, member);
    };
    const Kind kind = vote.votes == Vote::yes ? Kind::promote : Kind::demote;
    return std::ranges::any_of(replica.state.members, runs_behind) ||
           would_cost_guests(replica, {kind, vote.member});
}

/// The rules refuse the removal of an owner, which need not wait for that answer.
bool must_removal_wait(const Replica& replica, const ClusterEntry& entry) {
    const auto* removed = std::get_if<Removed>(&entry.body);
    return removed != nullptr && !owns_any(replica.state, removed->member) &&
           would_cost_guests(replica, {ledger::Change::Kind::remove, removed->member});
}

}  // namespace

std::vector<AgreedKey> current_keys(const Replica& replica) {
    if (uses_token_keys(replica)) return replica.settings.keys_of_file;
    if (replica.is_caught_up()) return replica.state.keys;
    ClusterState state = replica.state;
    const ledger::Log& log = replica.raft.log();
    for (ledger::Index index(state.index + 1); index <= log.last(); index = index + 1) {
        const ledger::Entry& entry = log.at(index);
        const auto read = wire::decode_entry(entry.bytes);
        if (read) apply(state, index.value, *read, entry.bytes);
    }
    return state.keys;
}

bool has_keys_of_state(const Replica& replica) {
    if (uses_token_keys(replica) || replica.is_caught_up()) return true;
    const std::vector<AgreedKey> current = current_keys(replica);
    return std::ranges::all_of(replica.state.keys,
                               [&](const AgreedKey& key) { return has_key(current, key); });
}

void KeysAndVotes::keys_changed(const Replica& replica) {
    changed_at_ = replica.state.index;
    changed_when_ = replica.now;
}

std::vector<ClusterEntry::Body> KeysAndVotes::due(const Replica& replica,
                                                  const Followers& followers) const {
    std::vector<ClusterEntry::Body> all = vote_changes(replica, followers);
    std::erase_if(all, [&](const ClusterEntry::Body& change) {
        return must_vote_wait(replica, std::get<VoteSet>(change));
    });
    // A member without the new key could hear no one once it signs, and could not even learn it.
    const KeyNumber waiting = replica.state.key_waiting;
    if (waiting != KeyNumber{} && followers.have_all_loaded(replica, changed_at_))
        all.emplace_back(KeyTakesOver{waiting});
    const auto& spare = replica.last_wake.spare_key;
    if (spare && shall_replace_token_key(replica, followers))
        all.emplace_back(KeyAdded{{free_key_number(replica.state.keys), *spare}});
    return all;
}

/// The coordinator proposes only behind a committed log, so no invitation can come in between.
bool KeysAndVotes::shall_replace_token_key(const Replica& replica,
                                           const Followers& followers) const {
    const ClusterState& state = replica.state;
    if (state.token_keys.empty() || state.key_waiting != KeyNumber{} ||
        has_open_invitation(state, replica.wall_seconds()))
        return false;
    // The new key drops the previous one, whose beats may still be under way, or on the disk.
    if (replica.now < after(changed_when_, disk_limits(state.timing).limit)) return false;
    const auto is_away = [&](const AgreedMember& member) {
        return member.join_state == AgreedMember::JoinState::joined &&
               (member.condemnation || !replica.is_responsive(member.id));
    };
    return std::ranges::none_of(state.members, is_away) &&
           followers.have_all_loaded(replica, changed_at_);
}

/// Promotions come first while a vote is free, so that the cluster has as many voters as it can. A
/// member without the current keys gets no vote: the quorum might depend on it.
std::vector<ClusterEntry::Body> KeysAndVotes::vote_changes(const Replica& replica,
                                                           const Followers& followers) const {
    const std::vector<MemberId> expected = expected_votes(replica.state, Counting::joined_only);
    const std::uint64_t ready_from = std::max(promotable_from(replica), changed_at_);
    std::vector<ClusterEntry::Body> demotions;
    std::vector<ClusterEntry::Body> promotions;
    std::size_t votes = 0;
    for (const AgreedMember& member : replica.state.members) {
        const bool should = std::binary_search(expected.begin(), expected.end(), member.id);
        const bool does = member.votes == Vote::yes;
        votes += does ? 1 : 0;
        if (does && !should) demotions.emplace_back(VoteSet{member.id, Vote::no});
        if (does || !should) continue;
        const bool is_ready =
            member.id == replica.self() || followers.has_loaded(replica, member.id, ready_from);
        if (is_ready) promotions.emplace_back(VoteSet{member.id, Vote::yes});
    }
    if (votes < voters_max && !promotions.empty()) return promotions;
    return demotions;
}

Blocker KeysAndVotes::blocker(const Replica& replica, const Followers& followers,
                              const ClusterEntry& entry) const {
    if (outruns_keys(replica, followers, entry)) return Blocker::members_behind;
    if (must_removal_wait(replica, entry)) return Blocker::members_behind;
    return keeps_quorum(replica, followers, entry) ? Blocker::none : Blocker::majority_away;
}

/// A new key drops the one before the last, so no member may still sign with that. A newcomer has
/// joined only when it has the current keys. A removal brings a key too, but waits only for members
/// that are present; otherwise two lost members could never be removed. That includes the removed
/// member, whose acknowledgement may be needed.
bool KeysAndVotes::outruns_keys(const Replica& replica, const Followers& followers,
                                const ClusterEntry& entry) const {
    if (std::holds_alternative<KeyAdded>(entry.body))
        return !followers.have_all_loaded(replica, changed_at_);
    if (const auto* joined = std::get_if<Joined>(&entry.body))
        return !followers.has_loaded(replica, joined->member, changed_at_);
    if (!std::holds_alternative<Removed>(entry.body)) return false;
    return replica.bus_loads_keys ||
           std::ranges::any_of(replica.state.members, [&](const AgreedMember& member) {
               return member.join_state == AgreedMember::JoinState::joined &&
                      followers.has_loaded(replica, member.id, 0) &&
                      !followers.has_loaded(replica, member.id, changed_at_);
           });
}

/// True if the voters that remain after a removal or a fence, and have the current keys, are a
/// quorum. Otherwise the next election could never succeed. A fenced node still counts as a voter.
bool KeysAndVotes::keeps_quorum(const Replica& replica, const Followers& followers,
                                const ClusterEntry& entry) const {
    const auto* removed = std::get_if<Removed>(&entry.body);
    const auto* condemned = std::get_if<Condemned>(&entry.body);
    if (removed == nullptr && condemned == nullptr) return true;
    const MemberId gone = removed == nullptr ? condemned->member : removed->member;
    int voters = 0;
    int with_keys = 0;
    for (const AgreedMember& member : replica.state.members) {
        const bool counts = member.id != gone || condemned != nullptr;
        if (member.votes != Vote::yes || !counts) continue;
        ++voters;
        if (member.id == gone) continue;
        // A fence drops no key, so a bus that still loads one goes on being heard.
        const bool has_keys =
            member.id == replica.self() || followers.has_loaded(replica, member.id, changed_at_) ||
            (condemned != nullptr && followers.has_applied(replica, member.id, changed_at_));
        with_keys += has_keys ? 1 : 0;
    }
    return voters == 0 || has_quorum(with_keys, voters);
}

}  // namespace inquest::agreement
