// A guest that Bulk Shutdown has stopped gets its "Start at boot" back until it runs again, so that
// `pvenode startall` finds it. At a boot Proxmox VE tries only once, and often before the node has
// a lease, so the guard requests the start if that try has failed.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>

namespace inquest::proxmox {

/// One thread at a time. It may wait for /etc/pve and for the cluster.
void follow_bulk_stops(Context& context);

void forget_bulk_stop(const std::string& id);

/// Tells the user, in the task list, why the guard has just cleared `onboot`.
void explain_onboot(const Context& context, const Guest& guest, const std::string& id);

}  // namespace inquest::proxmox
