// How often knet asks on each link whether it works, derived from the cluster's timings.
//
// The timers decide how soon a healed link carries again, and when a silent one is down. An early
// down of the last link costs messages. A late down costs none.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <algorithm>

namespace inquest::bus {

struct PingTimers {
    Duration interval{};
    Duration timeout{};
};

/// knet's pinging thread wakes this often, whatever it is told (libknet 1.25).
inline constexpr Duration ping_resolution{200ms};
inline constexpr Duration ping_interval_max{1s};
inline constexpr Duration ping_timeout_min{1s};
inline constexpr int pings_missed = 5;

constexpr PingTimers pinging_each(Duration interval) {
    return {interval, std::max(pings_missed * interval, ping_timeout_min)};
}

constexpr PingTimers ping_timers(const Timing& timing) {
    return pinging_each(std::clamp(2 * timing.beat_interval, ping_resolution, ping_interval_max));
}

/// A ping costs ten times as much as a beat, and only elections need a healed link at once. So a
/// large cluster pings a member without a vote once a second, and two of them ping each other so
/// seldom that their cost does not grow with the cluster. Zero: as ping_timers() says.
inline Duration ping_interval_between(const MemberConfig& a, const MemberConfig& b,
                                      std::size_t members) {
    if (members <= voters_max || !a.joined || !b.joined || (a.votes && b.votes)) return {};
    if (a.votes || b.votes) return ping_interval_max;
    return std::max(ping_interval_max, ping_interval_max * static_cast<Duration::rep>(members) / 8);
}

static_assert(ping_timers(Timing{}).timeout >= pings_missed * ping_timers(Timing{}).interval);
static_assert(ping_timers(Timing::fast()).interval >= ping_resolution);

}  // namespace inquest::bus
