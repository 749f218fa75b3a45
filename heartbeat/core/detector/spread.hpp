// How lengths of time, or losses, spread: the middle (p50) and what only one in a hundred exceeds
// (p99), over the last few thousand beats.
//
// A mean hides what hurts: a path that loses ten beats in a row once a minute is a good one on
// average. So all values are counted in bins whose width grows with the value. To count one costs
// the same however many there were, takes no memory, and no verdict reads it.
#pragma once

#include "heartbeat/base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace inquest {

/// Counts by bin, of the last `generation` to 2 * `generation` values: when the newer half is full
/// the older one is forgotten.
template <std::size_t bins, std::uint16_t generation>
class RecentBins {
 public:
    /// Pre: bin < bins.
    void add(std::size_t bin) {
        if (count_ == generation) {
            older_ = newer_;
            newer_ = {};
            count_ = 0;
        }
        ++newer_[bin];
        ++count_;
    }

    /// The lowest bin that so many of a hundred values do not exceed; nothing: there is none yet.
    std::optional<std::size_t> percentile(std::uint32_t percent) const {
        std::uint32_t all = 0;
        for (std::size_t bin = 0; bin < bins; ++bin) all += newer_[bin] + older_[bin];
        if (all == 0) return std::nullopt;
        std::uint32_t below = 0;
        std::size_t bin = 0;
        for (; bin + 1 < bins; ++bin) {
            below += newer_[bin] + older_[bin];
            if (below * 100 >= all * percent) break;
        }
        return bin;
    }

 private:
    std::array<std::uint16_t, bins> newer_{};
    std::array<std::uint16_t, bins> older_{};
    std::uint16_t count_ = 0;  ///< in `newer_`
};

/// The middle, and what only one in a hundred exceeds.
template <typename Value>
struct Percentiles {
    Value p50{};
    Value p99{};
};

/// Of lengths of time: from 1 us to 8 s, right to an eighth.
class TimeSpread {
 public:
    void add(Duration length);
    std::optional<Percentiles<Duration>> percentiles() const;

 private:
    static constexpr std::size_t bins_an_octave = 4;
    static constexpr std::size_t octaves = 23;

    RecentBins<octaves * bins_an_octave, 2048> counts_;
};

/// Of losses: the share that is missing of each 64 beats that were due.
class LossSpread {
 public:
    /// A beat came, `steps` beats of this path after the one before it. Pre: steps >= 1.
    void heard(std::uint64_t steps);
    /// 0..1; nothing before 64 beats were due.
    std::optional<Percentiles<double>> percentiles() const;

 private:
    static constexpr std::uint8_t block = 64;

    void due(std::uint8_t lost, std::uint8_t came);

    RecentBins<block + 1, 64> counts_;
    std::uint8_t due_ = 0;  ///< of the block that is not full yet
    std::uint8_t lost_ = 0;
};

}  // namespace inquest
