// Tells placement and the guard which VMs wait for this node's unfencing. The others run here.
//
// A hold spares a VM a start that would fail. Safety does not rest on it (tests/model/orders.pml).
#pragma once

#include "heartbeat/fencing/unfencing.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/desired_state.hpp"

#include <string>

namespace inquest::fencing {

/// Why this node can take no guarded VM at all; empty: no device prevents that.
std::string node_hold(const Unfencing& access, const ClusterState& state);

/// Adds an obstacle for each held VM that does not run here.
void report_holds(const Unfencing& access, const ClusterState& state,
                  placement::HypervisorStatus& report);

/// A held VM may be assigned to this node before the report arrives. The guard then releases it.
void bar_held_starts(const Unfencing& access, const ClusterState& state,
                     wire::DesiredState& desired);

}  // namespace inquest::fencing
