// Computes the verdict on each peer and on this node, with hysteresis, and records when the
// evidence would suffice to condemn.
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {

bool Node::boot_grace_over(Instant since, Instant now) const {
    return now >= after(since, timing_.boot_grace);
}

PeerAssessment Node::find(std::size_t index, Instant now) const {
    const PeerEvidence& evidence = peers_[index].evidence;
    const auto is_departed = [&](const KnownBoot& boot) {
        return boot.has_departed && boot.member == roster_.id(index);
    };
    return judge(
        matrix_, roster_,
        {.peer = index,
         .newest = evidence.incarnation(),
         .own = identity_.incarnation,
         .last_known = std::max(evidence.last_heard(), evidence.last_relayed()),
         .alone_until = std::max(inquorate_until_, rejoin_grace_until_ - limits_.limit),
         .path_limit = limits_.limit,
         .relayed = evidence.hears_by_relay(now),
         .left = evidence.left(),
         .restarting = evidence.restarting(),
         .ever_heard = evidence.ever_heard(),
         .boot_grace_over = boot_grace_over(peers_[index].met, now),
         .has_departed = !evidence.ever_heard() &&
                         std::any_of(ledger_.boots.begin(), ledger_.boots.end(), is_departed)},
        now);
}

void Node::judge_verdicts(Instant now, Actions& out) {
    judge_self(now, out);
    const int together = matrix_.partition_votes(roster_, identity_.incarnation, now);
    if (!has_quorum(together, roster_.voters())) inquorate_until_ = now;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index == roster_.self()) continue;
        Peer& peer = peers_[index];
        if (!roster_.joined(index)) {
            peer.met = now;
            // After `reset-node` it may use its invitation again, and number its beats from one.
            peer.evidence.forget_if_silent(limits_.limit, now);
        }
        peer.assessment = find(index, now);
        // Cancel the goodbye for good, because the newer beat that cancelled it will expire.
        if (peer.assessment.verdict != Verdict::left) peer.evidence.cancel_goodbye();
        for (const auto heard : {peer.assessment.last_heard, peer.evidence.last_relayed()}) {
            if (heard) peer.silent_from = std::max(peer.silent_from, *heard);
        }
        track_hang(index, now);
        const Verdict verdict = settle(peer, peer.assessment.verdict, now);
        const Verdict known = refine_by_ledger(index, verdict);
        if (verdict != peer.verdict) {
            peer.verdict = verdict;
            peer.since = now;
            // A doubt about the testimony starts no new loss; only a beat ends a loss.
            if (verdict != Verdict::lost && verdict != Verdict::suspect && known != Verdict::fenced)
                peer.recorded = false;
        }
        const bool hangs = known == Verdict::lost && is_frozen(index, now);
        publish_verdict(index, hangs ? Verdict::hung : known, now, out);
        record_failover(index, now, out);
    }
    await_late_ports(now);
}

/// A switch that reboots takes the quorum, and brings its ports back one by one. So the peers that
/// are still missing get boot_grace, from the last return.
void Node::await_late_ports(Instant now) {
    // No switch boots faster. A shorter loss is a stall, or the restart of a daemon.
    constexpr Duration reboot_min = std::chrono::seconds(10);
    const Instant deadline = after(now, timing_.boot_grace + limits_.condemn);
    if (!is_quorate()) {
        inquorate_since_ = std::min(inquorate_since_, now);
        if (now - inquorate_since_ <= reboot_min) return;
        for (Peer& peer : peers_) peer.awaited_until = deadline;
        return;
    }
    inquorate_since_ = never;
    bool is_one_back = false;
    for (Peer& peer : peers_) {
        if (!peer.heard_since || now >= peer.awaited_until) continue;
        peer.awaited_until = {};
        is_one_back = true;
    }
    for (Peer& peer : peers_) {
        if (is_one_back && now < peer.awaited_until) peer.awaited_until = deadline;
    }
}

void Node::publish_verdict(std::size_t index, Verdict verdict, Instant now, Actions& out) {
    Peer& peer = peers_[index];
    if (verdict == peer.shown_verdict) return;
    Transition change = transition(Transition::Kind::verdict, index, now);
    change.from = word(peer.shown_verdict);
    change.to = word(verdict);
    peer.shown_verdict = verdict;
    change.facts = verdict_facts(index, now);
    change.reason = verdict_reason(index, now);
    out.push_back(std::move(change));
}

/// Applies hysteresis. Views lag a little, so two of them briefly contradict each other at every
/// loss, boot and healed cut. A peer is therefore partitioned only after that has outlasted the
/// lifetime of a view. A missed peer is alive only after it has been healthy for as long, and a new
/// peer is not degraded before that time. Every other change for the worse applies at once.
Verdict Node::settle(Peer& peer, Verdict found, Instant now) const {
    const auto for_long = [&](std::optional<Instant>& since, bool holds) {
        if (!holds)
            since.reset();
        else if (!since)
            since = now;
        return since && now - *since >= limits_.limit;
    };
    const bool heard =
        found == Verdict::alive || found == Verdict::degraded || found == Verdict::partitioned;
    const bool heard_for_long = for_long(peer.heard_since, heard);
    const bool well_for_long = for_long(peer.well_since, found == Verdict::alive);
    const bool cut_for_long = for_long(peer.partitioned_since, found == Verdict::partitioned);
    const Verdict before = peer.verdict;
    if (found == Verdict::lost) peer.lost_at = now;
    // A member that briefly cannot testify does not retract its testimony.
    if (before == Verdict::lost && found == Verdict::suspect && peer.assessment.quorate &&
        peer.assessment.doubting.empty() && now - peer.lost_at < limits_.limit) {
        return before;
    }
    const bool missed =
        before != Verdict::alive && before != Verdict::unknown && before != Verdict::left;
    if (found == Verdict::partitioned && (cut_for_long || before == found)) return found;
    if (found == Verdict::alive && (well_for_long || !missed)) return found;
    if (!heard) return found;
    return before == Verdict::unknown && !heard_for_long ? Verdict::unknown : Verdict::degraded;
}

/// True if no other member has joined, so there is none to hear.
bool Node::is_alone() const {
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index != roster_.self() && roster_.joined(index)) return false;
    }
    return true;
}

bool Node::hears_anyone(Instant now) const {
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index == roster_.self()) continue;
        const PeerEvidence& evidence = peers_[index].evidence;
        const Testimony heard = testimony(evidence.cells());
        if (heard == Testimony::hears || heard == Testimony::doubts) return true;
        if (evidence.hears_by_relay(now)) return true;
    }
    return false;
}

void Node::judge_self(Instant now, Actions& out) {
    const bool all_broken = std::all_of(sides_.begin(), sides_.end(),
                                        [](const LocalSide& side) { return side.broken; });
    Verdict verdict = Verdict::alive;
    if (!is_alone() && !hears_anyone(now)) {
        const bool can_tell = ever_heard_anyone_ || all_broken || boot_grace_over(started_, now);
        verdict = can_tell ? Verdict::isolated : Verdict::unknown;
    }
    if (verdict == self_verdict_) return;
    const Verdict before = self_verdict_;
    self_verdict_ = verdict;
    self_since_ = now;
    Transition change = transition(Transition::Kind::verdict, roster_.self(), now);
    change.from = word(before);
    change.to = word(verdict);
    if (verdict == Verdict::isolated) {
        change.reason = all_broken ? "all local links are down" : "no heartbeats on any path";
    }
    out.push_back(std::move(change));
}

/// The start of the silence: the newest beat that any member heard, plus this node's own stalls
/// since. For a peer that this node has never heard, it is the time when a majority first
/// testified.
Instant Node::silent_since(const Peer& peer) const {
    const Instant counted = std::max(peer.silent_from, inquorate_until_);
    return peer.evidence.ever_heard() ? counted : std::max(counted, peer.since);
}

/// The instant at which a lost peer is condemned for its silence alone.
Instant Node::silence_deadline(std::size_t index) const {
    const Peer& peer = peers_[index];
    return std::min(std::max(silent_since(peer) + limits_.condemn, peer.awaited_until),
                    hang_deadline(index));
}

void Node::record_failover(std::size_t index, Instant now, Actions& out) {
    Peer& peer = peers_[index];
    if (peer.assessment.verdict != Verdict::lost || peer.recorded) return;
    // A fenced node runs nothing, so it needs no failover.
    if (refine_by_ledger(index, Verdict::lost) == Verdict::fenced) return;
    if (now < silence_deadline(index)) return;
    peer.recorded = true;
    const auto kind = ledger_.armed ? Transition::Kind::calls_for_condemnation
                                    : Transition::Kind::would_have_failed_over;
    Transition change = transition(kind, index, now);
    change.from = ledger_.armed ? "armed" : "observing";
    change.to = word(kind);
    change.facts =
        fmt::format("silence={} condemn_after={} votes={}/{}",
                    format_duration(now - silent_since(peer)), format_duration(limits_.condemn),
                    peer.assessment.not_hearing_votes, peer.assessment.voters);
    if (now >= hang_deadline(index)) change.reason = "it hung for longer than its watchdog allows";
    if (!ledger_.armed) change.reason = "an armed cluster would have condemned it now";
    out.push_back(std::move(change));
}

}  // namespace inquest
