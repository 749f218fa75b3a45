// Converts instants to the time of day.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/wall/wall.hpp"

#include <string>

namespace inquest::daemon {

/// When `instant` was, by the clock on the wall.
Wall wall_of(Instant instant, const Clocks& clocks);
/// The same as text: 2026-11-22T14:02:07.412318Z.
std::string wall_time(Instant instant, const Clocks& clocks);

/// An event has the time at which this node learned of it. This ends the sentence of a ledger entry
/// that is much older. Both times are in seconds since 1970; `requested` is 0 if it is not known.
std::string lateness_remark(std::int64_t requested, std::int64_t learned);

inline std::int64_t wall_seconds() {
    return std::chrono::duration_cast<std::chrono::seconds>(read_clock(CLOCK_REALTIME)).count();
}

}  // namespace inquest::daemon
