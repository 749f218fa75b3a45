// The timeouts of a disk path.
//
// A beat is written when the disk has time for it, and is seen at the next read. So two beats may
// be one and a half intervals apart without any fault, and a shared disk cannot be polled every ten
// milliseconds for long. A disk path therefore has its own minimum timeout. The cost: with a disk
// path no node is lost sooner than that, and none at all while the path is fresh.
#pragma once

#include "heartbeat/core/detector/detector.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <algorithm>

namespace inquest {

/// The shortest interval at which a disk is written and read.
inline constexpr Duration disk_interval_min{50ms};
/// The shortest silence that makes a disk path silent.
inline constexpr Duration disk_limit_min{4 * disk_interval_min};

constexpr Detector::Limits disk_limits(const Timing& timing) {
    const Duration interval = std::max(timing.beat_interval, disk_interval_min);
    return {interval + interval / 2, std::max(timing.path_limit, disk_limit_min)};
}

/// How long a poison pill must stay on the disk before its reader obeys it: long enough for the
/// reader to be heard there and acquitted, and for the pill to be removed.
constexpr Duration poison_pill_delay(const Timing& timing) { return 3 * disk_limits(timing).limit; }

static_assert(disk_limits(Timing{}).limit == Timing{}.path_limit);
static_assert(Timing::fast().condemn_after > disk_limits(Timing::fast()).limit);

}  // namespace inquest
