// The part of the commands that reads /etc/pve. It does nothing on other hosts.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/service/program_output.hpp"

#include <string>

namespace inquest::cli {

/// Checks for `inquest doctor`. The guard examines the VMs. `pvesm status` mounts each storage that
/// is inactive, so it runs only if `may_mount`.
api::Checks proxmox_checks(bool may_mount);

/// What `doctor` says of the answer to `pvesm status`; empty: every storage is active.
std::string storage_warning(const service::ProgramOutput& status);

/// The ID of the one VM with that name; else `name` itself.
std::string proxmox_id(const std::string& name);

/// Waits some seconds for the hook script of a VM that has just been guarded. Without that script
/// Proxmox's Start would fail, and its Stop would count as a crash.
void await_proxmox_hook(const std::string& id);

/// The node that has the file of the VM with that ID, in lower case; empty: there is none.
std::string proxmox_node_of(const std::string& id);

}  // namespace inquest::cli
