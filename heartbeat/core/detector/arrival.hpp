// When did a datagram arrive? The kernel stamps it with CLOCK_REALTIME, which may be stepped by a
// day at any moment; deadlines need BootClock, which cannot.
//
// Therefore the stamp is only used for an *age*, taken at the drain that reads the datagram, and
// the age is bounded by what is certain without the wall clock: the datagram came after the socket
// was last empty, and before now. A step of the clock moves an arrival by no more than the time
// between two drains, in whichever direction (docs/internals/verdicts.md, the stall gate).
#pragma once

#include "heartbeat/base/time.hpp"

#include <algorithm>
#include <optional>

namespace inquest {

/// Arrival of a datagram with the kernel's `stamp` (CLOCK_REALTIME since 1970). `emptied` is the
/// last instant at which the socket was certainly empty: its last full drain, or its opening.
/// Without a stamp the arrival is `clocks.now`: too late a time delays a verdict by at most one
/// drain, while too early a time could cause a false one.
/// Result: in [emptied, clocks.now].
constexpr Instant arrival(std::optional<Duration> stamp, const Clocks& clocks, Instant emptied) {
    if (!stamp) return clocks.now;
    const Duration age_max = std::max(Duration::zero(), clocks.now - emptied);
    return clocks.now - std::clamp(clocks.realtime - *stamp, Duration::zero(), age_max);
}

}  // namespace inquest
