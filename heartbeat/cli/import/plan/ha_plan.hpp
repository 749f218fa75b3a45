// Decides what happens to each resource of pve-ha-manager, on the way in and on the way back.
#pragma once

#include "heartbeat/cli/import/plan/ha_cluster.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"

#include <string>

namespace inquest::cli::importing {

Plan plan_import(const HaCluster& ha, const InquestView& inquest);
Plan plan_undo(const HaCluster& ha, const InquestView& inquest);

/// Why ha-manager's resource is not at rest; empty: it is.
std::string service_obstacle(const HaCluster& ha, const Item& item);
/// Why ha-manager must not get the VM at this moment; empty: it may.
std::string return_obstacle(const HaCluster& ha, const InquestView& inquest, const Item& item);

/// A guest that has ended while nobody managed it is guarded as stopped.
bool needs_start(const Record& record, const InquestView::Vm& guarded);
/// The VMs that an interrupted switch has left without a manager, or stopped.
Words unfinished_switches(const HaCluster& ha, const InquestView& inquest);

Manager manager_of(const HaCluster& ha, const InquestView& inquest, const std::string& id);

/// Names the nodes on which ha-manager keeps its watchdog after the plan; empty: there is none.
std::string watchdog_warning(const Plan& plan);

/// The state in which ha-manager gets a VM back. It would shut down a guest that runs in any other
/// state than `started`.
std::string state_for_return(const Record& record, const InquestView::Vm* guarded, bool runs);

}  // namespace inquest::cli::importing
