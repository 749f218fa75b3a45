// How long `--after` delays the last start of a failover.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>

namespace inquest::forecast {

struct OrderWait {
    Duration length{};  ///< without the time that a guest needs to pass its health check
    std::string why{};  ///< empty: no VM waits
};

/// For the VMs of that member, if all of them stop at once.
OrderWait order_wait(const ClusterState& state, MemberId member);

}  // namespace inquest::forecast
