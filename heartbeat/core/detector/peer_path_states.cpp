// From notes to states: what a peer's paths are worth now, and why.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/detector/peer_evidence.hpp"
#include "heartbeat/core/settings/phrase.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

/// A disk that takes no longer than this does not hang, and a guard speaks more often.
constexpr Duration owed_long = std::chrono::seconds(3);

/// What it waited for when it stood still; empty: nothing.
std::string owed_then(const PulseWaits& waits) {
    std::string text;
    if (waits.disk > owed_long)
        text += fmt::format("; its disk had not answered for {} then", phrase(waits.disk));
    if (waits.guard > owed_long)
        text += fmt::format("; its VM guard had not answered for {} then", phrase(waits.guard));
    return text;
}

}  // namespace

void PeerEvidence::judge(Instant now, const std::vector<LocalSide>& sides, Gate gate) {
    INQUEST_ASSERT(sides.size() == paths_.size());
    const bool overdue = overdue_together(now);
    for (std::size_t i = 0; i < paths_.size(); ++i) {
        PathNotes& notes = paths_[i];
        Cell cell = judge_path(notes, now, sides[i], gate);
        if (overdue && cell.state == PathState::fresh) cell.state = PathState::late;
        if (cell.state != PathState::fresh && cell.state != PathState::blind && is_stranger(now))
            cell = {PathState::blind, BlindReason::not_heard_yet};
        if (cell == notes.cell) continue;
        if (cell.state == PathState::silent) ++notes.flaps;
        notes.cell = cell;
        notes.since = now;
    }
}

Cell PeerEvidence::judge_path(const PathNotes& notes, Instant now, const LocalSide& side,
                              Gate gate) const {
    if (!notes.connects) return off_cell;
    const bool heard_since_break =
        notes.detector && notes.detector->last_arrival() > side.broken_since;
    const PathState state = notes.detector ? notes.detector->judge(now) : PathState::blind;
    const bool not_heard_again = now < side.blind_until && !heard_since_break;
    if (not_heard_again || (side.broken && !(state == PathState::fresh && heard_since_break))) {
        return {PathState::blind, BlindReason::link_down};
    }
    // Only what really arrived makes a path fresh; a deadline that was put off is no evidence.
    const bool arrived_lately = notes.detector && now - notes.detector->last_arrival() <=
                                                      2 * notes.detector->limits().interval;
    if ((gate.closed || now < side.overrun_until) && !arrived_lately) {
        return {PathState::blind, gate.closed ? BlindReason::stall : BlindReason::overrun};
    }
    if (!notes.detector) return never_heard(notes, now, side);
    if (rests_on_put_off_deadline(*notes.detector, state, now)) {
        return {PathState::blind, why_put_off(*notes.detector, side)};
    }
    // Who heard nobody at all has counted its own deafness: the others get their turn to beat
    // first. One that was heard since is late like any other.
    const bool heard_after_restart =
        notes.detector->last_arrival() >= gate.relistens_until - notes.detector->limits().limit;
    if (state != PathState::fresh && now < gate.relistens_until && !heard_after_restart) {
        return {PathState::blind, BlindReason::not_heard_yet};
    }
    if (state != PathState::silent) return {state, BlindReason::none};
    const PathState seen =
        notes.pulse.judge(now, notes.detector->limits().limit, timing_.pulse_limit);
    // Whoever runs and gets no beat out has no lease by now: its guests wait for others.
    const bool is_too_late = now >= after(notes.detector->silent_at(), timing_.lease);
    return {seen == PathState::late && is_too_late ? PathState::silent : seen, BlindReason::none};
}

/// Would the state be a worse one, had this node not put off the deadline for its own sake? Then it
/// is no evidence of the peer: neither that it is well, nor a doubt that holds up what others saw.
bool PeerEvidence::rests_on_put_off_deadline(const Detector& detector, PathState state,
                                             Instant now) const {
    if (!detector.is_postponed()) return false;
    const Duration silence = now - detector.last_arrival();
    if (state == PathState::fresh) return silence > 2 * detector.limits().interval;
    return state == PathState::late && silence >= detector.limits().limit;
}

BlindReason PeerEvidence::why_put_off(const Detector& detector, const LocalSide& side) const {
    const bool dropped = side.overrun_until > detector.last_arrival();
    return dropped ? BlindReason::overrun : BlindReason::stall;
}

bool PeerEvidence::is_stranger(Instant now) const {
    return stranger_at_ && now < after(*stranger_at_, timing_.boot_grace);
}

Instant PeerEvidence::excused_until(const PathNotes& notes) const {
    return after(std::max(expected_since_, notes.expected_since), timing_.boot_grace);
}

Cell PeerEvidence::never_heard(const PathNotes& notes, Instant now, const LocalSide& side) const {
    const bool excused = now < excused_until(notes);
    const bool hand_is_good =
        side.known_good || (side.heard_anyone && now - side.last_heard_anyone < patience_);
    if (excused || !hand_is_good) return {PathState::blind, BlindReason::not_heard_yet};
    return {PathState::silent, BlindReason::none};
}

/// Paths whose silence counts in the sum. A late one does: it was late by this very silence. A disk
/// does not: its beats come to light when it is read, and are not staggered among the others.
std::size_t PeerEvidence::carrying_paths(Instant now) const {
    return static_cast<std::size_t>(
        std::count_if(paths_.begin(), paths_.end(), [now](const PathNotes& notes) {
            return notes.detector && !notes.is_disk && notes.cell.state != PathState::blind &&
                   notes.detector->judge(now) != PathState::silent;
        }));
}

Instant PeerEvidence::together_late_after(Instant now) const {
    // With a paths at interval T one beat is due every T/a. T + 2T/a is two beats more than T:
    // for three paths, five beats in a row are missing on independent ways.
    const auto carrying = static_cast<Duration::rep>(carrying_paths(now));
    if (carrying < 3) return never;
    Duration interval{};
    for (const PathNotes& notes : paths_) {
        if (notes.detector && !notes.is_disk)
            interval = std::max(interval, notes.detector->limits().interval);
    }
    const Duration patience = interval + 2 * interval / carrying;
    return counted_from_ + std::min(patience + arrivals_.margin(), 2 * interval);
}

bool PeerEvidence::overdue_together(Instant now) const { return now > together_late_after(now); }

Instant PeerEvidence::next_deadline(Instant now, const std::vector<LocalSide>& sides) const {
    Instant next = never;
    const auto consider = [&](Instant instant) {
        if (instant > now) next = std::min(next, instant);
    };
    for (std::size_t i = 0; i < paths_.size(); ++i) {
        const PathNotes& notes = paths_[i];
        if (!notes.connects) continue;
        consider(sides[i].overrun_until);
        consider(sides[i].blind_until);
        if (!notes.detector) {
            consider(excused_until(notes));
            continue;
        }
        consider(notes.detector->late_after() + Duration(1));
        consider(notes.detector->silent_at());
        const Instant pulse_tells =
            notes.pulse.next_deadline(notes.detector->limits().limit, timing_.pulse_limit);
        if (pulse_tells == never) continue;
        consider(pulse_tells);
        consider(after(notes.detector->silent_at(), timing_.lease));
    }
    const Instant together = together_late_after(now);
    if (together != never) consider(together + Duration(1));
    if (stranger_at_) consider(after(*stranger_at_, timing_.boot_grace));
    if (last_relayed_) consider(relay_counted_from_ + patience_);
    return next;
}

std::string PeerEvidence::reason(std::size_t path, Instant now,
                                 const std::vector<LocalSide>& sides) const {
    const PathNotes& notes = paths_[path];
    const auto silence = [&] { return phrase(now - notes.detector->last_arrival()); };
    switch (notes.cell.state) {
        case PathState::fresh: return "";
        case PathState::frozen:
            return fmt::format(
                "its RDMA adapter answers, but its software has made no progress for {}{}",
                phrase(now - notes.pulse.moved()), owed_then(notes.pulse.waits()));
        case PathState::late:
            if (notes.detector && notes.detector->judge(now) == PathState::silent)
                return fmt::format(
                    "last beat {} ago, but its software runs, so the network drops the beats",
                    silence());
            return notes.detector ? fmt::format("last beat {} ago", silence()) : "";
        case PathState::silent:
            if (!notes.detector) {
                return fmt::format("never heard, for longer than boot_grace {}",
                                   phrase(timing_.boot_grace));
            }
            return fmt::format("last beat {} ago, limit {}{}", silence(),
                               phrase(notes.detector->limits().limit),
                               notes.closed_at > notes.detector->last_arrival()
                                   ? "; its kernel has closed the connection since: its inquestd "
                                     "ended, the machine ran on"
                                   : "");
        case PathState::blind: break;
    }
    switch (notes.cell.reason) {
        case BlindReason::none: return "";
        case BlindReason::not_heard_yet: return "not heard yet";
        case BlindReason::off: return "off";
        case BlindReason::link_down:
            return sides[path].broken ? sides[path].reason
                                      : "the link is back, not heard on it yet";
        case BlindReason::stall: return "this node woke late";
        case BlindReason::overrun: return "this node dropped datagrams of this path";
    }
    return "";
}

}  // namespace inquest
