#include "heartbeat/core/detector/spread.hpp"

#include <algorithm>
#include <bit>

namespace inquest {
namespace {

/// A silence longer than so many beats is told by the path's state. It counts as four blocks.
constexpr std::uint64_t steps_max = 256;

}  // namespace

// An octave goes from one power of two to the next, in microseconds; its bins are of one width.

void TimeSpread::add(Duration length) {
    constexpr std::uint64_t longest = (std::uint64_t{1} << octaves) - 1;
    const auto whole = std::chrono::duration_cast<std::chrono::microseconds>(length).count();
    const std::uint64_t us = std::clamp<std::uint64_t>(
        static_cast<std::uint64_t>(std::max<std::int64_t>(whole, 1)), 1, longest);
    const auto octave = static_cast<std::size_t>(std::bit_width(us)) - 1;
    const std::uint64_t past = us - (std::uint64_t{1} << octave);
    counts_.add(octave * bins_an_octave + ((past * bins_an_octave) >> octave));
}

std::optional<Percentiles<Duration>> TimeSpread::percentiles() const {
    /// The middle of the bin.
    const auto length = [](std::size_t bin) {
        const std::size_t octave = bin / bins_an_octave;
        const std::size_t index = bin % bins_an_octave;
        const Duration octave_begin = std::chrono::microseconds(std::int64_t{1} << octave);
        return octave_begin + octave_begin * static_cast<Duration::rep>(2 * index + 1) /
                                  static_cast<Duration::rep>(2 * bins_an_octave);
    };
    const auto middle = counts_.percentile(50);
    if (!middle) return std::nullopt;
    return Percentiles<Duration>{length(*middle), length(*counts_.percentile(99))};
}

void LossSpread::heard(std::uint64_t steps) {
    std::uint64_t missing = std::min(steps, steps_max) - 1;
    while (missing > 0) {
        const auto part = static_cast<std::uint8_t>(
            std::min<std::uint64_t>(missing, std::uint64_t{block} - due_));
        due(part, 0);
        missing -= part;
    }
    due(0, 1);
}

/// Pre: so many still fit the block.
void LossSpread::due(std::uint8_t lost, std::uint8_t came) {
    due_ = static_cast<std::uint8_t>(due_ + lost + came);
    lost_ = static_cast<std::uint8_t>(lost_ + lost);
    if (due_ < block) return;
    counts_.add(lost_);
    due_ = 0;
    lost_ = 0;
}

std::optional<Percentiles<double>> LossSpread::percentiles() const {
    const auto middle = counts_.percentile(50);
    if (!middle) return std::nullopt;
    const auto share = [](std::size_t lost) { return static_cast<double>(lost) / block; };
    return Percentiles<double>{share(*middle), share(*counts_.percentile(99))};
}

}  // namespace inquest
