// The part of the commands that reads /etc/pve. It does nothing on other hosts.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/base/service/program_output.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::cli {

/// Checks for `inquest doctor`. The guard examines the VMs. `pvesm status` mounts each storage that
/// is inactive, so it runs only if `may_mount`.
api::Checks proxmox_checks(const std::filesystem::path& etc, bool may_mount);

/// What `doctor` says of the answer to `pvesm status`; empty: every storage is active.
std::string storage_warning(const service::ProgramOutput& status);

/// The ID of the one VM with that name; else `name` itself.
std::string proxmox_id(const std::string& name);

/// Warns of the nodes of Proxmox VE that are none of these members.
api::Checks missing_member_checks(const std::vector<std::string>& members);

/// The node that has the file of the VM with that ID, in lower case; empty: there is none.
std::string proxmox_node_of(const std::string& id);

/// Keeps a guest that Bulk Shutdown has stopped from starting at its node's next boot.
void cancel_start_at_boot(const std::string& id);

}  // namespace inquest::cli
