// Leases: the grants that this node sends, and those that it receives.
#include "heartbeat/core/detector/disk_limits.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest {
namespace {

std::string describe_grant(const GrantHeld& grant, const std::string& name,
                           const ClockSample& now) {
    if (!grant.sent) return fmt::format("{} has not renewed it in this session", name);
    return fmt::format("{} last renewed it {} ago", name,
                       format_duration(at_most_between(*grant.sent, now)));
}

std::string describe_poison_pill(std::uint64_t condemnation) {
    return fmt::format("members say over a disk that it is condemned, by entry {}", condemnation);
}

}  // namespace

/// CLOCK_MONOTONIC_RAW is read only at each wake. A beat that is sent between two wakes gets the
/// earlier sample, which can only shorten a lease.
ClockSample Node::clock_sample(Instant now) const { return {now, raw_}; }

void Node::on(const LedgerView& update, Instant now, Actions&) {
    LedgerView before = std::exchange(ledger_, update);
    if (before.voters_settled != update.voters_settled) since_voters_settled_.restart();
    // Neither settled voters nor a new boot need a new verdict: the member's beats announce a boot.
    before.voters_settled = update.voters_settled;
    before.boots = update.boots;
    const bool must_rejudge = apply_committed_boots(now) || before != update;
    const bool grants_itself =
        update.grants && !is_condemned(roster_.self(), identity_.incarnation);
    lease_.update_from(update.voters, grants_itself, clock_sample(now));
    limit_lease();
    stopwatches_.update_from(update);
    record_receipt_times(now);
    if (must_rejudge) next_wake_ = std::min(next_wake_, now);
}

/// A condemned node gets no new grants anyway. The pill only ends its current lease early.
void Node::on(const PoisonPillSeen& update, Instant now, Actions&) {
    if (!poison_pill_.on_seen(update.condemnation, now, poison_pill_delay(timing_))) return;
    lease_.end();
    lease_ended_by_ = update.condemnation;
    next_wake_ = std::min(next_wake_, now);
}

void Node::on(const LeaseInherited& inherited, Instant, Actions&) {
    lease_.inherit(inherited.end);
    stopwatches_ = inherited.stopwatches;
}

/// Uses the shortest lease length that may apply. A condemned node never lengthens its lease: that
/// would extend earlier grants, whose expiry other members may have waited for.
void Node::limit_lease() {
    Duration length = std::min(timing_.lease, ledger_.lease_at_most);
    if (is_condemned(roster_.self(), identity_.incarnation))
        length = std::min(length, lease_.length());
    if (length != lease_.length()) lease_.set_length(length);
}

/// A beat that is signed with a retired key proves life, but its grant does not count.
void Node::take_grant(const BeatHeard& heard) {
    if (heard.retired_key) return;
    for (const PeerRow& row : heard.beat.row) {
        if (row.peer == identity_.self && row.incarnation == identity_.incarnation && row.grant)
            lease_.granted(heard.beat.sender, heard.beat.voter_set, *row.grant);
    }
}

/// The grant to include in the next beat. A keeper's beat gets none, because no daemon runs there
/// that could use it.
std::optional<Grant> Node::grant_for(std::size_t index) const {
    const PeerEvidence& evidence = peers_[index].evidence;
    if (!ledger_.grants || !evidence.ever_heard() || evidence.restarting()) return std::nullopt;
    if (is_condemned(index, evidence.incarnation())) return std::nullopt;
    return Grant{evidence.session(), evidence.newest()};
}

void Node::judge_lease(Instant now, Actions& out) {
    const bool holds = lease_.remaining(clock_sample(now)) > Duration::zero();
    const std::string_view word = holds ? "granted" : lease_state_ == "none" ? "none" : "ended";
    if (word == lease_state_) return;
    Transition change = transition(Transition::Kind::lease, roster_.self(), now);
    change.from = lease_state_;
    change.to = word;
    change.facts = fmt::format("length={}", format_duration(lease_.length()));
    if (!holds)
        change.reason = lease_ended_by_ != 0 ? describe_poison_pill(lease_ended_by_)
                                             : fmt::format("too few voters have renewed it for {}",
                                                           format_duration(lease_.length()));
    else
        lease_ended_by_ = 0;
    lease_state_ = word;
    out.push_back(std::move(change));
}

LeaseReport Node::report_lease(Instant now) const {
    // Assume that both clocks have advanced equally since the last wake.
    const ClockSample clock_sample{now, raw_ + (now - woke_)};
    LeaseReport report;
    if (lease_.expected()) report.remaining = lease_.remaining(clock_sample);
    report.length = lease_.length();
    for (const GrantHeld& grant : lease_.grants(clock_sample)) {
        const auto index = roster_.index_of(grant.voter);
        report.grants.push_back(
            {index ? roster_.name(*index) : fmt::format("member-{}", grant.voter.value),
             grant.sent ? std::optional(at_most_between(*grant.sent, clock_sample))
                        : std::nullopt});
    }
    return report;
}

Explanation Node::explain_lease(Instant now) const {
    const LeaseReport report = report_lease(now);
    const ClockSample clock_sample{now, raw_ + (now - woke_)};
    Explanation leaf;
    leaf.claim =
        !report.remaining ? "it has no lease: its ledger names no voters that could grant one"
        : *report.remaining > Duration::zero()
            ? fmt::format("its lease expires in {}", format_duration(*report.remaining))
        : lease_ended_by_ != 0 ? describe_poison_pill(lease_ended_by_) + ": it has no lease"
                               : "it has no lease: too few voters have renewed it";
    if (!report.remaining) return leaf;
    leaf.rule = fmt::format(
        "a lease expires {} after the last heartbeat that {} of {} voters have acknowledged; the "
        "rest cannot form a majority",
        format_duration(report.length), lease_quorum(report.grants.size()), report.grants.size());
    for (const GrantHeld& grant : lease_.grants(clock_sample)) {
        const auto index = roster_.index_of(grant.voter);
        const std::string name =
            index ? roster_.name(*index) : fmt::format("member-{}", grant.voter.value);
        Explanation voter;
        voter.claim = grant.voter == identity_.self && grant.sent
                          ? name + " (this node) renews it continuously"
                          : describe_grant(grant, name, clock_sample);
        leaf.because.push_back(std::move(voter));
    }
    return leaf;
}

}  // namespace inquest
