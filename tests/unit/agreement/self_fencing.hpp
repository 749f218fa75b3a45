// Watchdogs and timings for the tests of self-fencing.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <chrono>

namespace inquest::test::self_fencing_test {

using namespace std::chrono_literals;

inline constexpr Watchdog card{WatchdogKind::hardware, Trusted::yes, 9s};
inline constexpr Watchdog doubtful{WatchdogKind::software, Trusted::no, 9s};

inline TimingSet with_lease(const ClusterState& state, Duration lease) {
    Timing timing = state.timing;
    timing.lease = lease;
    return {timing};
}

}  // namespace inquest::test::self_fencing_test
