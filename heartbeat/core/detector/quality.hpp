// How good a path is, for people: loss by counting, round-trip time by echo. No verdict reads it.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/time_histogram.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/spread.hpp"

#include <array>
#include <cstdint>
#include <optional>

namespace inquest {

/// Beats that came against beats that were due, over about the last 256.
class LossMeter {
 public:
    /// A beat came, `steps` beats of this path after the one before it. Pre: steps >= 1.
    void heard(std::uint64_t steps);
    /// Share of beats lost, 0..1.
    double ratio() const;

 private:
    std::uint64_t due_ = 0;
    std::uint64_t came_ = 0;
};

/// What a path is like beyond its state, over the last minutes: `loss` from the peer to here, the
/// others there and back.
class Quality {
 public:
    /// A beat came, `steps` beats of this path after the one before it. Pre: steps >= 1.
    void heard(std::uint64_t steps) {
        recent_loss_.heard(steps);
        loss_.heard(steps);
    }
    void round_trip(Duration trip);

    const LossMeter& recent_loss() const { return recent_loss_; }
    std::optional<Duration> rtt() const { return smoothed_; }
    std::optional<Percentiles<double>> loss() const { return loss_.percentiles(); }
    std::optional<Percentiles<Duration>> rtts() const { return rtts_.percentiles(); }
    /// By how much two round trips differ that follow each other (RFC 3393, of a round trip).
    std::optional<Percentiles<Duration>> jitter() const { return jitter_.percentiles(); }
    /// Every round trip since the beginning.
    const TimeHistogram& trips() const { return trips_; }

 private:
    LossMeter recent_loss_;
    std::optional<Duration> smoothed_;
    std::optional<Duration> last_;
    LossSpread loss_;
    TimeSpread rtts_;
    TimeSpread jitter_;
    TimeHistogram trips_;
};

/// When each of the last beats left, so that an echo becomes a round-trip time.
class SentBeats {
 public:
    void sent(Sequence sequence, Instant when);
    /// Round trip of the beat that `echo` answers, if it is remembered and the figures make sense.
    std::optional<Duration> round_trip(const Echo& echo, Instant arrived) const;

 private:
    struct Entry {
        Sequence sequence;
        Instant when;
        bool used = false;
    };
    std::array<Entry, 256> ring_{};
};

}  // namespace inquest
