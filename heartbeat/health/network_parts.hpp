// Finds the port or the switch behind the findings of paths, after those of all nodes are merged.
// Each node has blamed one end. If they agree, the part is that node's port, and else the switch.
#pragma once

#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/causes.hpp"

#include <vector>

namespace inquest::health {

/// The ports below each network path of this node.
std::vector<api::PathEnd> path_ends(const api::Paths& paths);

/// Sets the `place` of each finding of a path or leg. One without a remedy gets it here, and names
/// the part.
void name_network_parts(const Replies& replies, std::vector<Dated>& all);

/// A lossy path falls silent for moments. Those are no second fault.
void drop_gaps_of_lossy_paths(std::vector<Dated>& all, Wall now);

}  // namespace inquest::health
