// Derives the state of each path to a peer from the recorded heartbeats, and explains it.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/detector/peer_evidence.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

/// A healthy disk or guard answers within this time.
constexpr Duration long_wait = std::chrono::seconds(3);

/// What the peer's event loop was waiting for when it hung; empty: nothing.
std::string describe_waits(const PulseWaits& waits) {
    std::string text;
    if (waits.disk > long_wait)
        text += fmt::format("; its disk had not answered for {} then", format_duration(waits.disk));
    if (waits.guard > long_wait)
        text += fmt::format("; its VM guard had not answered for {} then",
                            format_duration(waits.guard));
    return text;
}

}  // namespace

void PeerEvidence::judge(Instant now, const std::vector<LocalSide>& sides,
                         BlindPeriods blind_periods) {
    INQUEST_ASSERT(sides.size() == paths_.size());
    const bool overdue = overdue_together(now);
    for (std::size_t i = 0; i < paths_.size(); ++i) {
        PathRecord& record = paths_[i];
        PathStatus status = judge_path(record, now, sides[i], blind_periods);
        if (overdue && status.state == PathState::fresh) status.state = PathState::late;
        if (status.state != PathState::fresh && status.state != PathState::blind &&
            omits_this_node(now))
            status = {PathState::blind, BlindReason::not_heard_yet};
        if (status == record.status) continue;
        if (status.state == PathState::silent) ++record.flaps;
        record.status = status;
        record.since = now;
    }
}

PathStatus PeerEvidence::judge_path(const PathRecord& record, Instant now, const LocalSide& side,
                                    BlindPeriods blind_periods) const {
    if (!record.connects) return off_status;
    const bool heard_since_break =
        record.detector && record.detector->last_arrival() > side.broken_since;
    const PathState state = record.detector ? record.detector->judge(now) : PathState::blind;
    const bool not_heard_again = now < side.blind_until && !heard_since_break;
    if (not_heard_again || (side.broken && !(state == PathState::fresh && heard_since_break))) {
        return {PathState::blind, BlindReason::link_down};
    }
    // Only a received beat makes a path fresh. A postponed deadline is no evidence.
    const bool arrived_lately = record.detector && now - record.detector->last_arrival() <=
                                                       2 * record.detector->limits().interval;
    if ((blind_periods.is_stalled || now < side.overrun_until) && !arrived_lately) {
        return {PathState::blind,
                blind_periods.is_stalled ? BlindReason::stall : BlindReason::overrun};
    }
    if (!record.detector) return never_heard(record, now, side, blind_periods.skips_boot_grace);
    if (depends_on_postponement(*record.detector, state, now)) {
        return {PathState::blind, postponement_reason(*record.detector, side)};
    }
    // After this node's isolation the silence may be its own fault, so each peer gets time to be
    // heard again. The grace ends with the peer's first beat.
    const bool heard_after_restart =
        record.detector->last_arrival() >=
        blind_periods.rejoin_grace_until - record.detector->limits().limit;
    if (state != PathState::fresh && now < blind_periods.rejoin_grace_until &&
        !heard_after_restart) {
        return {PathState::blind, BlindReason::not_heard_yet};
    }
    if (state != PathState::silent) return {state, BlindReason::none};
    const PathState seen =
        record.pulse.judge(now, record.detector->limits().limit, timing_.pulse_limit);
    // A peer that runs but delivers no beat gets no lease. The doubt ends, so that its VMs can be
    // recovered.
    const bool is_too_late = now >= after(record.detector->silent_at(), timing_.unrenewed_limit());
    return {seen == PathState::late && is_too_late ? PathState::silent : seen, BlindReason::none};
}

/// True if the state would be worse without the time added for this node's own stall or drops. Such
/// a state neither shows that the peer is alive, nor may it delay the verdict.
bool PeerEvidence::depends_on_postponement(const Detector& detector, PathState state,
                                           Instant now) const {
    if (!detector.is_postponed()) return false;
    const Duration silence = now - detector.last_arrival();
    if (state == PathState::fresh) return silence > 2 * detector.limits().interval;
    return state == PathState::late && silence >= detector.limits().limit;
}

BlindReason PeerEvidence::postponement_reason(const Detector& detector,
                                              const LocalSide& side) const {
    const bool dropped = side.overrun_until > detector.last_arrival();
    return dropped ? BlindReason::overrun : BlindReason::stall;
}

/// True while the peer's heartbeats show that this node is not in its member list yet.
bool PeerEvidence::omits_this_node(Instant now) const {
    return omitted_us_at_ && now < after(*omitted_us_at_, timing_.boot_grace);
}

Instant PeerEvidence::boot_grace_end(const PathRecord& record) const {
    return after(std::max(expected_since_, record.expected_since), timing_.boot_grace);
}

PathStatus PeerEvidence::never_heard(const PathRecord& record, Instant now, const LocalSide& side,
                                     bool skips_boot_grace) const {
    const bool hears_another =
        side.heard_anyone && now - side.last_heard_anyone < evidence_lifetime_;
    if (skips_boot_grace && hears_another) return {PathState::silent, BlindReason::none};
    const bool excused = now < boot_grace_end(record);
    const bool local_side_works = side.known_good || hears_another;
    if (excused || !local_side_works) return {PathState::blind, BlindReason::not_heard_yet};
    return {PathState::silent, BlindReason::none};
}

/// The paths whose missed beats are counted together. Late paths are included, since the same
/// silence made them late. Disk paths are not: they are polled, and not staggered with the others.
std::size_t PeerEvidence::active_paths(Instant now) const {
    return static_cast<std::size_t>(
        std::count_if(paths_.begin(), paths_.end(), [now](const PathRecord& record) {
            return record.detector && !record.is_disk && record.status.state != PathState::blind &&
                   record.detector->judge(now) != PathState::silent;
        }));
}

Instant PeerEvidence::all_paths_late_after(Instant now) const {
    // With n paths at interval T, one beat is due every T/n. T + 2T/n is two beats more than T:
    // with three paths, five consecutive beats are missing on independent paths.
    const auto active = static_cast<Duration::rep>(active_paths(now));
    if (active < 3) return never;
    Duration interval{};
    for (const PathRecord& record : paths_) {
        if (record.detector && !record.is_disk)
            interval = std::max(interval, record.detector->limits().interval);
    }
    const Duration timeout = interval + 2 * interval / active;
    return counted_from_ + std::min(timeout + arrivals_.margin(), 2 * interval);
}

bool PeerEvidence::overdue_together(Instant now) const { return now > all_paths_late_after(now); }

Instant PeerEvidence::next_deadline(Instant now, const std::vector<LocalSide>& sides) const {
    Instant next = never;
    const auto consider = [&](Instant instant) {
        if (instant > now) next = std::min(next, instant);
    };
    for (std::size_t i = 0; i < paths_.size(); ++i) {
        const PathRecord& record = paths_[i];
        if (!record.connects) continue;
        consider(sides[i].overrun_until);
        consider(sides[i].blind_until);
        if (!record.detector) {
            consider(boot_grace_end(record));
            continue;
        }
        consider(record.detector->late_after() + Duration(1));
        consider(record.detector->silent_at());
        const Instant pulse_deadline =
            record.pulse.next_deadline(record.detector->limits().limit, timing_.pulse_limit);
        if (pulse_deadline == never) continue;
        consider(pulse_deadline);
        consider(after(record.detector->silent_at(), timing_.unrenewed_limit()));
    }
    const Instant together = all_paths_late_after(now);
    if (together != never) consider(together + Duration(1));
    if (omitted_us_at_) consider(after(*omitted_us_at_, timing_.boot_grace));
    if (last_relayed_) consider(relay_counted_from_ + evidence_lifetime_);
    return next;
}

std::string PeerEvidence::reason(std::size_t path, Instant now,
                                 const std::vector<LocalSide>& sides) const {
    const PathRecord& record = paths_[path];
    const auto silence = [&] { return format_duration(now - record.detector->last_arrival()); };
    switch (record.status.state) {
        case PathState::fresh: return "";
        case PathState::frozen:
            return fmt::format(
                "its RDMA adapter answers, but its software has made no progress for {}{}",
                format_duration(now - record.pulse.moved()), describe_waits(record.pulse.waits()));
        case PathState::late:
            if (record.detector && record.detector->judge(now) == PathState::silent)
                return fmt::format(
                    "last beat {} ago, but its software runs, so the network drops the beats",
                    silence());
            return record.detector ? fmt::format("last beat {} ago", silence()) : "";
        case PathState::silent:
            if (!record.detector) {
                if (now < boot_grace_end(record))
                    return "never heard, and another node has lost it";
                return fmt::format("never heard, for longer than boot_grace {}",
                                   format_duration(timing_.boot_grace));
            }
            return fmt::format("last beat {} ago, limit {}{}", silence(),
                               format_duration(record.detector->limits().limit),
                               record.closed_at > record.detector->last_arrival()
                                   ? "; its kernel has closed the connection since: its inquestd "
                                     "ended, the machine ran on"
                                   : "");
        case PathState::blind: break;
    }
    switch (record.status.reason) {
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
