// Changes the settings that an older release has stored, when the cluster's level rises.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>
#include <vector>

namespace inquest {

/// Gives the state the safer readings and the new defaults of `level`, and returns a phrase for
/// each kind of change. Pre: `state.level` is still the old one.
std::vector<std::string> renew_settings(ClusterState& state, Level level);

}  // namespace inquest
