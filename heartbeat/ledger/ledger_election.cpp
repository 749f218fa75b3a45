// Elections: 3.4, with the two guards against needless ones: a canvass before a candidature (9.6),
// and no vote while a leader lives (4.2.3). No timeout ends a candidature or a term because a disk
// is slow.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/ledger/ledger.hpp"

#include <algorithm>

namespace inquest::ledger {

void Ledger::become(Role role, MemberId leader) {
    if (role_ == Role::leader && role != Role::leader) followers_.clear();
    if (role_ == Role::leader || role == Role::canvasser || role == Role::candidate) {
        put_off_election();
    }
    role_ = role;
    leader_ = leader;
    if (leader != no_member_id) election_lasts_until_ = {};
    promised_.clear();
    granted_.clear();
}

/// A new term: no vote given in it yet, no leader known. Durable before any answer leaves.
void Ledger::enter(Term term) {
    INQUEST_ASSERT(term > term_);
    term_ = term;
    vote_ = no_member_id;
    write_ballot();
    become(Role::follower, no_member_id);
}

void Ledger::write_ballot() {
    draft_.ballot = {.term = term_, .vote = vote_};
    ballot_write_ = last_write_ + 1;
}

void Ledger::on(const StepDown&) {
    if (role_ == Role::leader) become(Role::follower, no_member_id);
}

void Ledger::put_off_election() {
    election_due_ = after(now_, settings_.election_min +
                                    random_.below(settings_.election_max - settings_.election_min));
}

/// The other voters' disks may be as slow as this one. The bound is for a single long stall.
void Ledger::note_vote_written(Duration took) {
    if (leader_ != no_member_id || took < settings_.append_interval) return;
    election_lasts_until_ = after(now_, std::min(2 * took, 8 * settings_.election_max));
}

/// Would a majority vote for this node? Asked without a new term, so that a node that was cut off
/// and comes back does not depose a leader that lives (9.6). A candidate stays one meanwhile: a
/// slow disk may still be writing the vote that it lacks.
void Ledger::canvass() {
    if (awaits_election()) return put_off_election();
    if (role_ == Role::candidate) {
        put_off_election();
        promised_.clear();
    } else {
        become(Role::canvasser, no_member_id);
    }
    ask_for_votes(VoteRequest::Stage::would_you);
    count_promise(settings_.self);
}

/// The vote for itself counts, and the requests leave, when it is durable.
void Ledger::campaign() {
    enter(Term(term_.value + 1));
    become(Role::candidate, no_member_id);
    vote_ = settings_.self;
    write_ballot();
    ask_for_votes(VoteRequest::Stage::give);
}

void Ledger::ask_for_votes(VoteRequest::Stage stage) {
    for (const MemberId voter : log_.membership().now.voters) {
        if (voter == settings_.self) continue;
        reply(voter, VoteRequest{stage, log_.last(), log_.last_term()});
    }
}

/// A candidate needs a majority of the newest configuration in its log (4.1), itself only if it
/// votes there.
bool Ledger::completes_majority(Voters& granted, MemberId voter) const {
    const Voters& voters = log_.membership().now.voters;
    if (!contains(voters, voter) || contains(granted, voter)) return false;
    granted.push_back(voter);
    return granted.size() >= majority(voters.size());
}

void Ledger::count_promise(MemberId voter) {
    if (completes_majority(promised_, voter)) campaign();
}

void Ledger::count_vote(MemberId voter) {
    if (completes_majority(granted_, voter)) lead();
}

void Ledger::lead() {
    become(Role::leader, settings_.self);
    // Every Persist up to the vote is durable, and none since has appended anything.
    durable_ = log_.last();
    append_due_ = after(now_, settings_.append_interval);
    learners_due_ = never;
    meet_members();
    // Nothing of older terms commits but by an entry of this one (3.6.2, 6.4).
    append(EntryKind::noop, {}, {});
}

/// One who is no voter campaigns only while its removal may still need it (4.2.2): it may be the
/// only one that holds the change.
bool Ledger::may_campaign() const {
    const Membership& membership = log_.membership();
    if (dismissed_by_ && membership.changed <= *dismissed_by_) return false;
    if (membership.votes(settings_.self)) return true;
    return contains(membership.before, settings_.self) && !is_settled();
}

void Ledger::on(const Message& message, const VoteRequest& request) {
    const bool yes = may_vote(message, request);
    if (yes && request.stage == VoteRequest::Stage::give) {
        become(Role::follower, no_member_id);
        put_off_election();
        vote_ = message.from;
        write_ballot();
    }
    reply(message.from,
          VoteReply{request.stage, yes ? VoteReply::Answer::yes : VoteReply::Answer::no});
    if (!yes) tell_if_removed(message.from);
}

/// One vote a term, to a log that lacks nothing that may be committed (3.6.1). One who knows of no
/// cluster may have lost what it once acknowledged, and gives none. Votes that are being written
/// may yet elect a leader, whom a promise would depose at once.
bool Ledger::may_vote(const Message& message, const VoteRequest& request) const {
    if (log_.membership().blank()) return false;
    if (!log_.no_newer_than(request.last_index, request.last_term)) return false;
    if (request.stage == VoteRequest::Stage::would_you) return !awaits_election();
    return vote_ == no_member_id || vote_ == message.from;
}

void Ledger::on(const Message& message, const VoteReply& reply) {
    // Nobody was asked before the own vote was durable.
    if (reply.answer != VoteReply::Answer::yes || writes_vote()) return;
    if (reply.stage == VoteRequest::Stage::give) {
        if (role_ == Role::candidate) count_vote(message.from);
    } else if (role_ == Role::canvasser || !promised_.empty()) {
        count_promise(message.from);
    }
}

/// Is there a leader that need not fear an election? One who leads checks its majority itself.
bool Ledger::hears_leader() const {
    if (role_ == Role::leader) return true;
    return leader_ != no_member_id && now_ < after(heard_leader_, settings_.election_min);
}

/// The sender leads this term; false if that cannot be. While a slow write withholds the answers,
/// the leader gets an empty refusal as a sign of life.
bool Ledger::follow(const Message& message) {
    if (role_ == Role::leader || (leader_ != no_member_id && leader_ != message.from)) {
        drop(Dropped::second_leader);
        return false;
    }
    if (leader_ == no_member_id) become(Role::follower, message.from);
    heard_leader_ = now_;
    put_off_election();
    const bool is_slow =
        !writes_.empty() && now_ >= after(writes_.front().asked, settings_.append_interval);
    if (is_slow && written_ >= ballot_write_) send(message.from, AppendRefused{});
    return true;
}

/// Since when has this leader heard no majority of the voters? Itself it hears always.
Instant Ledger::majority_heard_at() const {
    FixedVector<Instant, voters_max> heard;
    for (const MemberId voter : log_.membership().now.voters) {
        heard.push_back(voter == settings_.self ? now_ : followers_.at(voter).last_sign());
    }
    return reached_by_majority(heard);
}

}  // namespace inquest::ledger
