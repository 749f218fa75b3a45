// The control group that holds all processes of a container. Nothing here waits for /etc/pve.
#pragma once

#include <filesystem>
#include <string>

namespace inquest::proxmox {

/// The folder that has a group for each running container, named by its ID. Empty: the node has no
/// control groups of version 2.
std::filesystem::path container_groups();

/// True while a process is in the container's group, or while that cannot be read.
bool has_container_processes(const std::string& id);

}  // namespace inquest::proxmox
