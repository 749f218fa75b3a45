// How long `--after`, or the rounds of many starts, delay the last start of a failover.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstddef>
#include <string>

namespace inquest::forecast {

struct OrderWait {
    Duration length{};  ///< without the time that a guest needs to pass its health check
    std::string why{};  ///< empty: no VM waits
};

/// For the VMs of that member, if all of them stop at once.
/// `starts_at_once`: on all other nodes together.
OrderWait order_wait(const ClusterState& state, MemberId member, std::size_t starts_at_once);

}  // namespace inquest::forecast
