// Peers that get no lease though they are not lost, and this node's own ability to coordinate.
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

namespace inquest {
namespace {

/// An owner gets this long after its lease to end its guests. A longer watchdog protects a host
/// that stands still, and must not delay the fencing of one that has no lease.
Duration guests_end_within(const Timing& timing) {
    return std::min<Duration>(timing.watchdog, 10s);
}

bool gets_direct_beats(const PeerObservation& made) {
    return !made.left &&
           (made.testimony == Testimony::hears || made.testimony == Testimony::doubts);
}

bool gets_beats(const PeerObservation& made) {
    return gets_direct_beats(made) || (!made.left && made.relayed);
}

/// The peer's newest incarnation that a current view hears. Views outlast a stall; verdicts do not.
Incarnation boot_in_views(const Matrix& matrix, const Roster& roster, std::size_t peer,
                          Instant now) {
    Incarnation newest;
    for (std::size_t observer = 0; observer < roster.size(); ++observer) {
        if (observer == peer || !matrix.current(observer, now)) continue;
        const PeerObservation& made = matrix.view(observer).of[peer];
        if (matrix.says(observer, peer, Incarnation{}, now) == Testimony::hears ||
            (observer == roster.self() && made.relayed))
            newest = std::max(newest, made.incarnation);
    }
    return newest;
}

/// An observer that does not testify, as while its daemon restarts, reports no cut.
void add_view(const Matrix& matrix, const Roster& roster, std::size_t observer, Instant now,
              Reachability& all) {
    all.running.push_back(roster.id(observer));
    const View& view = matrix.view(observer);
    for (std::size_t peer = 0; peer < roster.size(); ++peer) {
        const PeerObservation& made = view.of[peer];
        const bool is_cut = made.testimony == Testimony::silent ||
                            (made.testimony == Testimony::none && made.relayed);
        if (is_cut && peer != observer && matrix.current(peer, now))
            all.cuts.emplace_back(roster.id(observer), roster.id(peer));
    }
}

}  // namespace

/// VMs belong to the boot that the ledger knows. Beats of a later one renew no lease of it.
bool Node::is_agreed_boot(std::size_t index, Incarnation heard) const {
    return std::none_of(ledger_.boots.begin(), ledger_.boots.end(), [&](const KnownBoot& boot) {
        return boot.member == roster_.id(index) && boot.incarnation < heard;
    });
}

/// `in_doubt`: the answer for a direction of which no current view speaks.
VoterReachability::Directions Node::directions(std::size_t index, MemberId voter, bool in_doubt,
                                               Instant now) const {
    const auto at = roster_.index_of(voter);
    if (!at) return {in_doubt, in_doubt};
    if (*at == index) return {true, !peers_[index].lacks_own_vote};
    const auto speaks = [&](std::size_t observer, const PeerObservation& made) {
        const bool is_clear = gets_beats(made) || made.testimony == Testimony::silent;
        return matrix_.current(observer, now) && (!matrix_.view(observer).stalled || is_clear);
    };
    const PeerObservation& of_peer = matrix_.view(*at).of[index];
    const PeerObservation& of_voter = matrix_.view(index).of[*at];
    return {speaks(*at, of_peer) ? gets_beats(of_peer) && is_agreed_boot(index, of_peer.incarnation)
                                 : in_doubt,
            speaks(index, of_voter) ? gets_beats(of_voter) && !peers_[index].discards_grants
                                    : in_doubt};
}

/// Only time that this node has watched, with a quorum, counts against a peer.
void Node::judge_reach(Instant now) {
    const bool has_watched = now - reach_judged_ <= limits_.limit && inquorate_until_ < now;
    reach_judged_ = now;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index == roster_.self()) continue;
        if (peers_[index].assessment.verdict == Verdict::left) peers_[index].left_at = now;
        VoterReachability& reach = peers_[index].voter_reachability;
        if (!has_watched || reach.voters() != ledger_.voters || condemnation(index) != nullptr) {
            reach.restart(ledger_.voters, now);
            continue;
        }
        for (std::size_t voter = 0; voter < ledger_.voters.size(); ++voter)
            reach.note(voter, directions(index, ledger_.voters[voter], true, now), now);
    }
}

/// Do the views show that a lease quorum of voters and this member hear each other?
bool Node::has_lease_quorum(std::size_t index, Instant now) const {
    std::size_t reaching = 0;
    for (const MemberId voter : ledger_.voters) {
        const VoterReachability::Directions working = directions(index, voter, false, now);
        reaching += working.to_voter && working.to_peer ? 1 : 0;
    }
    return !ledger_.voters.empty() && reaching >= lease_quorum(ledger_.voters.size());
}

/// The instant at which the peer is condemned if it owns a VM, and stays out of reach. A daemon
/// that was stopped on purpose has its whole lease to come back.
Instant Node::unreachable_deadline(const Peer& peer) const {
    if (peer.voter_reachability.voters().empty()) return never;
    const Instant reached = peer.voter_reachability.last();
    const Instant running = std::max(reached, peer.left_at);
    const Instant given_up =
        std::min(after(reached, timing_.lease), after(running, timing_.unrenewed_limit()));
    const Instant booted = peer.evidence.ever_heard() ? peer.evidence.first_heard() : peer.met;
    return std::max({after(given_up, guests_end_within(timing_)), after(reached, limits_.condemn),
                     after(booted, timing_.boot_grace), peer.awaited_until});
}

std::optional<Explanation> Node::explain_reach(std::size_t index, Instant now) const {
    const Peer& peer = peers_[index];
    if (!ledger_.armed || peer.voter_reachability.voters().empty()) return std::nullopt;
    const Duration without = now - peer.voter_reachability.last();
    Explanation leaf;
    if (without < 2 * limits_.limit) {
        if (!peer.heard_since || !matrix_.view(index).stranded) return std::nullopt;
        leaf.claim = "its heartbeats say that it has lost the ledger and the storage of its VMs";
        leaf.rule = "it is condemned once other nodes read that storage, and have room for a VM";
        return leaf;
    }
    leaf.claim = fmt::format("too few voters have reached it for {}: its lease is not renewed",
                             format_duration(without));
    if (peer.assessment.verdict == Verdict::lost && now < peer.awaited_until) {
        leaf.rule =
            fmt::format("after a loss of quorum a node has boot_grace to return; {} are left",
                        format_duration(peer.awaited_until - now));
        return leaf;
    }
    const Duration limit =
        peer.verdict == Verdict::left ? timing_.lease : timing_.unrenewed_limit();
    leaf.rule = fmt::format("a node that owns guarded VMs is condemned after {} without a grant",
                            format_duration(limit + guests_end_within(timing_)));
    return leaf;
}

Reachability Node::reachability() const {
    Reachability all;
    const bool is_cut_off =
        self_verdict_ == Verdict::isolated && woke_ - self_since_ >= 2 * limits_.limit;
    const Duration unrenewed = lease_.length() - lease_.remaining(latest_reading());
    const bool is_overdue = lease_state_ == "granted" && unrenewed >= timing_.unrenewed_limit();
    all.may_lead = !is_cut_off && lease_state_ != "ended" && !is_overdue;
    all.awaits_reconnection = reconnection_.is_awaited(woke_);
    all.heard.push_back(identity_.self);
    if (is_agreed_boot(roster_.self(), identity_.incarnation))
        all.heard_by_any.push_back(identity_.self);
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (matrix_.current(index, woke_)) add_view(matrix_, roster_, index, woke_, all);
        if (index == roster_.self()) continue;
        const bool beats_arrive = gets_direct_beats(matrix_.view(roster_.self()).of[index]);
        const Incarnation heard_boot = gate_.is_stalled(woke_)
                                           ? boot_in_views(matrix_, roster_, index, woke_)
                                           : heard_incarnation(index);
        if (heard_boot != Incarnation{} && is_agreed_boot(index, heard_boot))
            all.heard_by_any.push_back(roster_.id(index));
        // A node that keeps stalling may have outdated verdicts, but it still receives beats.
        if (gate_.cannot_testify() && reach_judged_ != woke_) {
            if (beats_arrive) all.heard.push_back(roster_.id(index));
            continue;
        }
        const PeerAssessment& assessment = peers_[index].assessment;
        const bool is_lost = assessment.verdict == Verdict::lost;
        if (assessment.verdict == Verdict::alive || assessment.verdict == Verdict::degraded)
            all.heard.push_back(roster_.id(index));
        if (peers_[index].has_outlived_power_off && heard_incarnation(index) != Incarnation{})
            all.falsely_fenced.push_back(roster_.id(index));
        if (is_lost || (assessment.verdict == Verdict::suspect && assessment.quorate))
            all.missed.push_back(roster_.id(index));
        if (is_lost) all.lost.push_back(roster_.id(index));
        if (peers_[index].heard_since && matrix_.view(index).stranded)
            all.stranded.push_back(roster_.id(index));
    }
    return all;
}

}  // namespace inquest
