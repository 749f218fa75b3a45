// Records evidence: beats heard and refused, this node's links and stalls, and the state of paths.
#include "heartbeat/core/node/grant_rules.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace inquest {
namespace {

/// The relaying member signs the beat with a current key, which would make its grants count.
Beat without_grants(Beat beat) {
    beat.voter_set.clear();
    for (PeerRow& row : beat.row) row.grant.reset();
    return beat;
}

std::string name_of(Incarnation incarnation, Session session) {
    return incarnation == Incarnation{} ? std::string("never-heard")
                                        : fmt::format("{}.{}", incarnation.value, session.value);
}

/// True if the view has that state on the path towards a member other than `self`.
bool shows(const View& view, std::size_t self, std::size_t path, PathStatus status) {
    return std::ranges::any_of(view.of, [&](const PeerObservation& peer) {
        return &peer != &view.of[self] && peer.made && path < peer.cells.size() &&
               peer.cells[path] == status;
    });
}

constexpr PathStatus fresh_cell{PathState::fresh, BlindReason::none};

/// The members other than `self` that the sender hears on a path that its previous view had lost.
std::vector<std::size_t> heard_again(const Beat& beat, const View& before, const Roster& roster,
                                     std::size_t path) {
    const auto had = [&](PathStatus status) { return shows(before, roster.self(), path, status); };
    const bool was_lost = !had(fresh_cell) && !had({PathState::late, BlindReason::none}) &&
                          (had({PathState::silent, BlindReason::none}) ||
                           had({PathState::blind, BlindReason::link_down}));
    std::vector<std::size_t> members;
    if (beat.sequence <= before.sequence || !was_lost) return members;
    for (const PeerRow& row : beat.row) {
        const auto index = roster.index_of(row.peer);
        if (index && *index != roster.self() && path < row.cells.size() &&
            row.cells[path] == fresh_cell)
            members.push_back(*index);
    }
    return members;
}

}  // namespace

void Node::on(const BeatHeard& heard, Instant now, Actions& out) {
    const auto refuse = [&](BeatRefusal refusal) { ++refused_[static_cast<std::size_t>(refusal)]; };
    if (heard.beat.sender == identity_.self) return refuse(BeatRefusal::own);
    const auto index = roster_.index_of(heard.beat.sender);
    if (!index) return refuse(BeatRefusal::unknown_member);

    PeerEvidence& evidence = peers_[*index].evidence;
    const Incarnation incarnation = evidence.incarnation();
    const Session session = evidence.session();
    const Instant arrived = std::min(heard.arrived, now);
    const Duration gap = gap_before(*index, heard);
    const BeatRefusal refusal = heard.beat.via == no_member_id
                                    ? evidence.heard(heard.beat, heard.path, arrived, now)
                                    : evidence.relayed(heard.beat, arrived, now);
    if (refusal != BeatRefusal::none) {
        if (refusal == BeatRefusal::ancient || refusal == BeatRefusal::other_boot) {
            report_old_incarnation(*index, heard.beat, now, out);
            note_duplicate(*index, heard.beat, now, out);
        }
        return refuse(refusal);
    }
    report_member_change(*index, incarnation, session, now, out);
    reconnection_.heard(gap, timing_.boot_grace, now);
    accept(*index, heard, now);
}

/// For how long an IP path has carried no beat of a daemon that ran all the time; otherwise zero.
/// The wait for a reconnection begins only if neither this node nor the sender heard any peer on
/// that path. Each port that returns later prolongs the wait. The sender may report the path's
/// return over another path, before this node's port is back.
Duration Node::gap_before(std::size_t index, const BeatHeard& heard) const {
    const PeerEvidence& evidence = peers_[index].evidence;
    const Beat& beat = heard.beat;
    if (beat.incarnation != evidence.incarnation() || beat.session != evidence.session())
        return Duration::zero();
    const View& view = matrix_.view(index);
    const auto gap_on = [&](std::size_t path) -> Duration {
        const auto& detector = evidence.path(path).detector;
        if (!roster_.carries_ip(path) || !detector) return {};
        const bool is_direct = beat.via == no_member_id && path == heard.path.value;
        if (is_direct && reconnection_.is_awaited(heard.arrived))
            return heard.arrived - detector->last_arrival();
        const Duration silence = heard.arrived - std::max(sides_[path].last_heard_anyone,
                                                          peers_[index].heard_another_at[path]);
        if (silence < 2 * timing_.beat_interval) return {};
        // A member that was briefly silent on all paths has returned itself, not its network.
        const auto shows_return = [&](std::size_t member) {
            const Peer& peer = peers_[member];
            return peer.heard_since ? heard.arrived - *peer.heard_since >= 2 * limits_.limit
                                    : heard.arrived - peer.silent_from >= silence / 2;
        };
        if (is_direct) return silence;
        const std::vector<std::size_t> members = heard_again(beat, view, roster_, path);
        return std::ranges::any_of(members, shows_return) ? silence : Duration{};
    };
    Duration longest{};
    for (std::size_t path = 0; path < roster_.path_count(); ++path)
        longest = std::max(longest, gap_on(path));
    return longest;
}

/// True if the beats that were accepted for a member came from another boot.
bool Node::apply_committed_boots(Instant now) {
    bool forgets = false;
    for (const KnownBoot& boot : ledger_.boots) {
        const auto index = roster_.index_of(boot.member);
        if (!index || *index == roster_.self()) continue;
        forgets = peers_[*index].evidence.agree_on(boot.incarnation, boot.boot_tag, now) || forgets;
    }
    return forgets;
}

void Node::accept(std::size_t index, const BeatHeard& heard, Instant now) {
    ++beats_heard_;
    ever_heard_anyone_ = true;
    peers_[index].refused_as.clear();
    peers_[index].refused_incarnation = {};
    const Instant arrived = std::min(heard.arrived, now);
    matrix_.heard(index, heard.beat, arrived);
    for (std::size_t path = 0; path < roster_.path_count(); ++path) {
        if (arrived - sides_[path].last_heard_anyone >= 2 * timing_.beat_interval &&
            shows(matrix_.view(index), roster_.self(), path, fresh_cell))
            peers_[index].heard_another_at[path] = arrived;
    }
    if (matrix_.view(index).of[roster_.self()].made)
        peers_[index].evidence.on_beat_lists_us(now);
    else
        peers_[index].evidence.on_beat_omits_us(now);
    take_grant(heard);
    if (heard.retired_key)
        relays_.heard(index, without_grants(heard.beat), arrived);
    else
        relays_.heard(index, heard.beat, arrived);
    const bool is_direct = heard.beat.via == no_member_id;
    const VoterSet& voters = heard.beat.voter_set;
    peers_[index].lacks_own_vote = !voters.empty() && voters != ledger_.voters &&
                                   !bridges(heard.beat.sender, voters, ledger_.voters);
    peers_[index].discards_grants = is_direct && heard.retired_key;
    if (!is_direct) return;
    note_end_of_isolation(arrived);
    LocalSide& side = sides_[heard.path.value];
    side.heard_anyone = true;
    side.last_heard_anyone = std::max(side.last_heard_anyone, arrived);
    note_echo(index, heard);
}

/// The first beat after a total silence ends it for only one peer. Testimony against the others now
/// would accuse the peer whose beat comes last.
void Node::note_end_of_isolation(Instant arrived) {
    std::optional<Instant> newest;
    for (const LocalSide& side : sides_) {
        if (side.heard_anyone) newest = std::max(newest, std::optional(side.last_heard_anyone));
    }
    if (newest && arrived - *newest >= limits_.limit)
        rejoin_grace_until_ = std::max(rejoin_grace_until_, arrived + limits_.limit);
}

void Node::note_echo(std::size_t index, const BeatHeard& heard) {
    for (const PeerRow& row : heard.beat.row) {
        if (row.peer != identity_.self || !row.echo || row.incarnation != identity_.incarnation)
            continue;
        if (const auto trip = sent_.round_trip(*row.echo, heard.arrived)) {
            peers_[index].evidence.round_trip(heard.path, *trip);
            check_power_off(index, heard.beat.incarnation, heard.arrived - *trip);
        }
    }
}

void Node::report_member_change(std::size_t index, Incarnation before, Session session_before,
                                Instant now, Actions& out) const {
    const PeerEvidence& evidence = peers_[index].evidence;
    if (evidence.incarnation() == before && evidence.session() == session_before) return;
    const bool rebooted = evidence.incarnation() != before;
    Transition change = transition(Transition::Kind::member, index, now);
    change.from = name_of(before, session_before);
    change.to = name_of(evidence.incarnation(), evidence.session());
    change.reason = before == Incarnation{} ? "first heard"
                    : rebooted              ? "new incarnation: it has booted"
                                            : "new session: its daemon has restarted";
    out.push_back(std::move(change));
}

void Node::report_old_incarnation(std::size_t index, const Beat& beat, Instant now, Actions& out) {
    Peer& peer = peers_[index];
    // Report each boot only once: two that alternate would flood the log.
    if (beat.incarnation <= peer.refused_incarnation) return;
    // A merely delayed beat is not reported, but a node that runs with an old number is.
    const auto heard = std::max(peer.evidence.last_heard(), peer.evidence.last_relayed());
    if (heard && now - *heard < timing_.path_limit) return;
    peer.refused_incarnation = beat.incarnation;
    peer.refused_as = fmt::format("{}.{}", beat.incarnation.value, beat.session.value);
    Transition change = transition(Transition::Kind::member, index, now);
    change.from = name_of(peer.evidence.incarnation(), peer.evidence.session());
    change.to = "refused";
    change.facts = "as=" + peer.refused_as;
    change.reason =
        "older than what was heard, or another boot under its number: was its boot file lost?";
    out.push_back(std::move(change));
}

/// Delayed beats come to an end, but those of a second machine continue for as long as it runs.
void Node::note_duplicate(std::size_t index, const Beat& beat, Instant now, Actions& out) {
    Peer& peer = peers_[index];
    const auto heard = std::max(peer.evidence.last_heard(), peer.evidence.last_relayed());
    if (!heard || now - *heard >= timing_.path_limit) return;
    const bool goes_on = peer.duplicate && peer.duplicate->incarnation == beat.incarnation &&
                         peer.duplicate->session == beat.session &&
                         now - peer.duplicate->last < timing_.condemn_after;
    if (!goes_on)
        peer.duplicate = Peer::Duplicate{beat.incarnation, beat.session, beat.sequence, now, now};
    Peer::Duplicate& duplicate = *peer.duplicate;
    if (beat.sequence <= duplicate.newest) return;
    duplicate.newest = beat.sequence;
    duplicate.last = now;
    if (duplicate.is_reported || now - duplicate.first < timing_.condemn_after) return;
    duplicate.is_reported = true;
    Transition change = transition(Transition::Kind::member, index, now);
    change.from = name_of(peer.evidence.incarnation(), peer.evidence.session());
    change.to = "refused";
    change.facts = "as=" + name_of(duplicate.incarnation, duplicate.session);
    change.reason = "two machines run under this name: one of them is a copy";
    out.push_back(std::move(change));
}

bool Node::has_duplicate(std::size_t index) const {
    const auto& duplicate = peers_[index].duplicate;
    return duplicate && duplicate->is_reported && woke_ - duplicate->last < timing_.condemn_after;
}

void Node::on(const LocalSideBroken& broken, Instant now, Actions&) {
    if (broken.path.value >= sides_.size()) return;
    LocalSide& side = sides_[broken.path.value];
    side.known_good = false;
    side.reason = broken.reason;
    if (side.broken) return;
    side.broken = true;
    side.broken_since = now;
    next_wake_ = std::min(next_wake_, now);
}

void Node::on(const LocalSideGood& good, Instant now, Actions&) {
    if (good.path.value >= sides_.size()) return;
    LocalSide& side = sides_[good.path.value];
    side.known_good = true;
    // The time while the link was down is no silence, so the count restarts.
    if (side.broken) side.blind_until = now + limits_.limit;
    side.broken = false;
    side.reason.clear();
    next_wake_ = std::min(next_wake_, now);
}

void Node::on(const Overrun& overrun, Instant now, Actions&) {
    if (overrun.path.value >= sides_.size()) return;
    sides_[overrun.path.value].overrun_until = now + timing_.beat_interval;
    for (Peer& peer : peers_) peer.evidence.excuse(overrun.path, now);
}

void Node::on(const PulseSeen& seen, Instant now, Actions&) {
    const auto index = roster_.index_of(seen.member);
    if (!index || *index == roster_.self()) return;
    peers_[*index].evidence.pulse_seen(seen.path, seen.count, std::min(seen.begun, now),
                                       seen.waits);
}

void Node::on(const ConnectionClosed& closed, Instant now, Actions&) {
    const auto index = roster_.index_of(closed.member);
    if (!index || *index == roster_.self()) return;
    peers_[*index].evidence.connection_closed(closed.path, std::min(closed.when, now));
}

/// True if this node's stalls cannot explain the peer's silence.
bool Node::is_long_unheard(const Peer& peer, Instant now) const {
    const Instant heard = peer.evidence.last_beat().value_or(peer.met);
    return now - std::max(heard, gate_.watches_since()) >= 3 * limits_.limit;
}

/// A node that keeps waking late cannot wait for a clean interval. It judges whenever its stalls
/// hide no peer.
bool Node::may_judge(Instant now) const {
    if (!gate_.is_stalled(now)) return true;
    if (!gate_.cannot_testify() || gate_.watches_since() == now) return false;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const PeerObservation& own = matrix_.view(roster_.self()).of[index];
        const bool is_heard = own.testimony == Testimony::hears || own.relayed;
        if (index != roster_.self() && roster_.joined(index) && !is_heard &&
            !is_long_unheard(peers_[index], now))
            return false;
    }
    return true;
}

void Node::stalled(Duration stall, Instant now, Actions& out) {
    for (Peer& peer : peers_) {
        if (is_long_unheard(peer, now)) continue;
        peer.evidence.extend(stall, now);
        // A sign of life counts for one path limit, so a shorter stall cannot hide it.
        if (stall >= limits_.limit) peer.hung_since.reset();
        peer.silent_from =
            std::min(peer.silent_from + stall + timing_.beat_interval, gate_.opens_at());
    }
    matrix_.extend(stall, now);
    ++stalls_.count;
    stalls_.total += stall;
    stalls_.longest = std::max(stalls_.longest, stall);
    // Short stalls are counted, not logged: they are frequent on a shared machine, and harmless.
    if (stall < timing_.path_limit) return;
    Transition change = transition(Transition::Kind::stall, roster_.self(), now);
    change.from = "running";
    change.to = "woke-late";
    change.reason = fmt::format("woke {} late; abstains for {}", format_duration(stall),
                                format_duration(timing_.beat_interval));
    out.push_back(std::move(change));
}

void Node::report_ability_to_testify(Instant now, Actions& out) {
    if (gate_.cannot_testify() == abstention_reported_) return;
    abstention_reported_ = gate_.cannot_testify();
    Transition change = transition(Transition::Kind::stall, roster_.self(), now);
    change.from = abstention_reported_ ? "running" : "cannot-testify";
    change.to = abstention_reported_ ? "cannot-testify" : "running";
    if (abstention_reported_) change.reason = "woke late three times in a row";
    out.push_back(std::move(change));
}

/// True if a member that this node has heard for a while has known the peer, and now misses it. A
/// newcomer or a restarted daemon then need not wait for a slow boot of that peer.
bool Node::is_missed_by_witness(std::size_t index, Instant now) const {
    if (has_started_at_boot_) return false;
    for (std::size_t witness = 0; witness < peers_.size(); ++witness) {
        if (witness == index || witness == roster_.self() || !matrix_.current(witness, now))
            continue;
        if (now - peers_[witness].evidence.first_heard() >= 2 * limits_.limit &&
            matrix_.view(witness).of[index].incarnation != Incarnation{} &&
            matrix_.says(witness, index, Incarnation{}, now) == Testimony::silent)
            return true;
    }
    return false;
}

void Node::judge_paths(Instant now, Actions& out) {
    if (!roster_.joined(roster_.self())) has_started_at_boot_ = false;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index == roster_.self()) continue;
        PeerEvidence& evidence = peers_[index].evidence;
        const FixedVector<PathStatus, paths_max> before = evidence.cells();
        evidence.judge(
            now, sides_,
            {.is_stalled = gate_.is_stalled(now) && !is_long_unheard(peers_[index], now),
             .rejoin_grace_until = rejoin_grace_until_,
             .skips_boot_grace = !evidence.ever_heard() && is_missed_by_witness(index, now)});
        for (std::size_t path = 0; path < before.size(); ++path) {
            const PathStatus& status = evidence.path(path).status;
            if (status.state == before[path].state) continue;
            Transition change = transition(Transition::Kind::path, index, now);
            change.path = roster_.path_name(path);
            change.from = word(before[path].state);
            change.to = word(status.state);
            if (status.state == PathState::silent) {
                const auto& detector = evidence.path(path).detector;
                const Duration age = detector ? now - detector->last_arrival() : Duration::zero();
                change.facts = fmt::format("silent_us={}", age / std::chrono::microseconds(1));
            } else if (status.state == PathState::blind) {
                const bool is_down = status.reason == BlindReason::link_down && sides_[path].broken;
                change.facts = is_down ? "link=down" : "link=up";
            }
            change.reason = evidence.reason(path, now, sides_);
            out.push_back(std::move(change));
        }
    }
}

void Node::write_own_view(Instant now) {
    View& view = matrix_.own();
    view.stalled = gate_.is_stalled(now);
    view.incarnation = identity_.incarnation;
    view.session = identity_.session;
    view.received = now;
    view.counted_from = now;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index == roster_.self()) continue;
        view.of[index] =
            observation_of(row(index, 0, now), roster_.path_count(), now, Unheard::counted);
        view.of[index].heard_at = peers_[index].evidence.last_heard();
    }
}

}  // namespace inquest
