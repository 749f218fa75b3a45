// What faults do to guarded VMs: an armed cluster runs them with one VM on each node.
#pragma once

#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/whatif/whatif.hpp"

#include <vector>

namespace inquest::sim {

/// One effect for each node that is no witness. cluster.toml does not say which path carries the
/// storage, the guests' traffic or a fence device, so these go on working.
/// Pre: as for what_if().
std::vector<VmEffect> vm_effects(const ClusterConfig& cluster, const Faults& faults);

}  // namespace inquest::sim
