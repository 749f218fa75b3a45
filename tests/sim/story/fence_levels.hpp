// The fence devices of a bare timeline: `fence bmc self` gives each machine a device of its own
// that all others may ask, and levels in that order.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <string>
#include <vector>

namespace inquest::sim {

/// Levels as written, of `bmc`, `san`, `self` and `operator`. A `san` device cuts its node off
/// from the storage of that name alone.
void give_fences(ClusterConfig& cluster, const std::vector<std::string>& levels);

}  // namespace inquest::sim
