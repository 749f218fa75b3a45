// Finds fencing levels that switch only some of a node's outlets. A host with two power supplies
// runs on when one goes off, while the cluster starts its VMs elsewhere.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <vector>

namespace inquest::config {

/// One warning for each such node, unless its plan says `any_outlet_suffices`.
std::vector<Problem> split_outlets(const ClusterConfig& cluster);

}  // namespace inquest::config
