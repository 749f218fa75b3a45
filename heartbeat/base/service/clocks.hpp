// Reads the clocks. All programs read them here, so that an instant means the same to each.
#pragma once

#include "heartbeat/base/time.hpp"

#include <time.h>

namespace inquest {

inline Duration read_clock(clockid_t id) {
    timespec now{};
    ::clock_gettime(id, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

/// CLOCK_BOOTTIME goes on while the machine is suspended, so that a suspend is seen as a stall.
inline Instant boot_now() { return Instant(read_clock(CLOCK_BOOTTIME)); }

inline Clocks read_clocks() {
    return {boot_now(), read_clock(CLOCK_REALTIME), read_clock(CLOCK_MONOTONIC_RAW)};
}

}  // namespace inquest
