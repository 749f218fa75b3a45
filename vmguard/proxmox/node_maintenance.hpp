// Runs `inquest maintenance on` and `off` when ha-manager's maintenance mode of this node changes.
// The guard ends only a maintenance that it has begun, and undoes no later `maintenance off`.
#pragma once

#include "vmguard/proxmox/context.hpp"

namespace inquest::proxmox {

/// One thread at a time. It waits until the VMs have moved.
void follow_node_maintenance(const Context& context);

}  // namespace inquest::proxmox
