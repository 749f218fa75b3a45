// The order that a platform gives its VMs (VmStartup), and the options that override it.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/entry_refusal.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

#include <cstdint>
#include <string>

namespace inquest {

EntryRefusal record_startup(ClusterState& state, const VmStartupChanged& entry);

/// As Proxmox VE writes it: `order=1,up=60`. Empty if nothing is set.
std::string startup_text(const VmStartup& startup);

/// `no_start_order` if it has none, or if `--after` takes the VM out of the platform's order.
std::uint32_t platform_order(const GuardedVm& vm);

/// True if the platform can make other VMs wait for this one.
bool may_lead_others(const GuardedVm& vm);

/// True if the platform starts `first` before `second`. Proxmox VE orders the guests of each node.
/// A failover scatters those, so two different orders count in the whole cluster. No VM follows one
/// of a lower priority.
bool starts_before(const ClusterState& state, const GuardedVm& first, const GuardedVm& second);

}  // namespace inquest
