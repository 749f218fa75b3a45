// The clock on the wall, as people and files write it.
#pragma once

#include "heartbeat/base/time.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace inquest {

/// Since 1970 by CLOCK_REALTIME, which may be stepped: to be shown, never to be a deadline.
using Wall = std::chrono::sys_time<Duration>;

/// As 2026-11-22T14:02:07.412318Z: beats come every few milliseconds, so a millisecond would hide
/// the order of things.
std::string wall_text(Wall wall);

/// The same to the second, for sentences.
std::string wall_phrase(Wall wall);

/// "2026-11-22T10:00:00.250Z", also with an offset (+01:00), a space for the T, or without seconds.
/// Without a zone it is taken as UTC. Nothing where it is no time.
std::optional<Wall> parse_wall(std::string_view written);

}  // namespace inquest
