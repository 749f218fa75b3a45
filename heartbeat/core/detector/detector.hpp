// The failure detector of one path: it turns arrival times into `fresh`, `late` or `silent`.
//
// The caller keeps one Detector for each path to a peer and one ArrivalEstimator for each peer. It
// reports every beat with heard() and its own stalls with extend(), and then calls judge(). A late
// path only raises doubt. A silent path counts as testimony against the peer.
//
// A deadline that follows the *expected* arrival needs less slack than a timeout that restarts at
// each arrival, and makes fewer mistakes (Chen, Toueg, Aguilera, "On the quality of service of
// failure detectors", IEEE Transactions on Computers 51(5), 2002, section 5). The deadline is at
// least two intervals, so that one lost beat raises no alarm, and at most the limit.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/path_state.hpp"

#include <algorithm>
#include <cstdint>

namespace inquest {

/// Estimates when a peer's beats are due, from its beats on all paths. Beat number s left at
/// `offset + s * slot` on the peer's clock, so all paths share one offset. Chen uses the mean of
/// the last arrivals; this mean is exponential, which needs no window.
class ArrivalEstimator {
 public:
    /// Pre: slot > 0. `slot` is the peer's beat interval divided by its number of paths.
    explicit ArrivalEstimator(Duration slot) : slot_(slot) {}

    void heard(Sequence sequence, Instant arrived);
    /// Discards the estimate. Call it when the peer's sequence numbers restart.
    void restart() { learnt_ = 0; }
    /// The same, with a new slot length. Pre: slot > 0.
    void restart(Duration slot) {
        slot_ = slot;
        learnt_ = 0;
    }

    /// When beat number `sequence` should arrive. Pre: at least one beat was heard.
    Instant expected(Sequence sequence) const;
    /// Slack for jitter: four mean deviations, as in TCP's retransmission timer (RFC 6298).
    Duration margin() const { return 4 * deviation_; }

 private:
    Duration since_base(Sequence sequence) const;
    std::uint64_t steps_max() const;

    Duration slot_;
    Sequence base_{};
    Instant offset_{};
    Duration deviation_{};
    std::uint32_t learnt_ = 0;
};

/// Judges the silence of one path. It exists from the first beat on.
class Detector {
 public:
    struct Limits {
        Duration interval;  ///< between two beats of the path, > 0
        Duration limit;     ///< silence that makes the path silent, >= 3 intervals
    };

    /// The longer interval and the longer limit of the two.
    static constexpr Limits laxer(Limits a, Limits b) {
        return {std::max(a.interval, b.interval), std::max(a.limit, b.limit)};
    }

    Detector(Limits limits, Instant first_arrival);

    /// A beat arrived; the next one on this path is expected at `next`, give or take `margin`.
    /// An arrival older than the newest one changes nothing.
    void heard(Instant arrived, Instant next, Duration margin);
    /// The same with new limits. They apply from this arrival on, not to the silence before it.
    void heard(Instant arrived, Instant next, Duration margin, Limits limits);
    /// Raises the limits to at least these. A late or silent path stays so until a beat arrives.
    void widen(Limits limits, Instant now);
    /// This node stalled for `stall`, until `now`. That time does not count as silence.
    void extend(Duration stall, Instant now);

    PathState judge(Instant now) const;

    /// True if a local stall has moved the start of the silence past the last arrival.
    bool is_postponed() const { return counted_from_ > last_arrival_; }

    const Limits& limits() const { return limits_; }
    Instant last_arrival() const { return last_arrival_; }
    Instant late_after() const { return late_after_; }  ///< late from the next nanosecond on
    Instant silent_at() const { return counted_from_ + limits_.limit; }

 private:
    Limits limits_;
    Instant last_arrival_;
    Instant counted_from_;  ///< last arrival plus own stalls since
    Instant late_after_;
};

}  // namespace inquest
