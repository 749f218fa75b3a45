// The tasks of Proxmox VE that stop a container in order to start it again: a reboot, a backup in
// stop mode and a migration. Their two halves find each other through the records written here.
#pragma once

#include "vmguard/proxmox/config/task_record.hpp"

#include <string>

namespace inquest::hook {

/// Pre: the guest's file is on this node, as it is whenever a container's hook runs.
bool is_container(const std::string& id);

/// Both return the calling task. The second removes the records of the stop before it.
proxmox::TaskRecord begin_container_stop(const std::string& id);
proxmox::TaskRecord begin_container_start(const std::string& id);

}  // namespace inquest::hook
