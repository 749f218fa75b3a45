// Lets one push exchange the fence devices of nodes. Pure.
//
// The ledger takes one change at a time, and refuses one that gives two nodes the same switch. So a
// node gives up the affected fence levels first, and gets the wanted ones afterwards.
#pragma once

#include "heartbeat/config/agreed.hpp"

#include <vector>

namespace inquest::config {

/// fence_changes(), with such a detour where that makes every step valid.
std::vector<Wanted::Change> fence_steps(const ClusterState& state, const ClusterConfig& wanted);

}  // namespace inquest::config
