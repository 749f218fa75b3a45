// The times that follow `condemn_after`, so that a host which stands still loses nothing before the
// cluster would condemn it.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <algorithm>
#include <chrono>

namespace inquest {

/// `[timing] watchdog` where the settings name none, and never below the profile's. The device
/// outlasts a stall of `condemn_after` that begins just before a feed. It follows only up to 10 s,
/// since each second of it delays a failover by two or four. A short lease asks for a fast
/// failover, and keeps the profile's. Pre: `timing.watchdog` is still the profile's.
constexpr Duration default_watchdog(const Timing& timing) {
    if (timing.lease < Timing{}.lease) return timing.watchdog;
    const Duration stall = std::min<Duration>(timing.condemn_after, std::chrono::seconds(10));
    const Duration timeout = std::chrono::ceil<std::chrono::seconds>(stall) + feed_interval_max;
    return std::max(timing.watchdog, reset_within(timeout, reset_time_default));
}

/// The age of a host's last report at which a move gives that host up. The host and the coordinator
/// each pass a report on once a second. A busy host needs 8 s with any timings.
constexpr Duration move_patience(Duration condemn_after) {
    return std::max<Duration>(std::chrono::seconds(8), condemn_after + std::chrono::seconds(2));
}

}  // namespace inquest
