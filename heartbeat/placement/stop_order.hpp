// The order in which VMs shut down together: the reverse of `--after` and of the platform's start
// order. `--priority` says what matters most, and not what needs what, so it delays no shutdown.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <compare>
#include <cstdint>
#include <map>

namespace inquest::placement {

/// The highest rank stops first. VMs of one rank stop at the same time.
struct StopRank {
    std::uint32_t order = 0;  ///< the platform's
    std::uint32_t depth = 0;  ///< of its longest chain of `--after`

    friend constexpr auto operator<=>(const StopRank&, const StopRank&) = default;
};

/// Has a rank for each guarded VM.
std::map<VmUuid, StopRank> stop_ranks(const ClusterState& state);

}  // namespace inquest::placement
