// A machine on which commands run, and where ssh finds it.
#pragma once

#include "heartbeat/config/host_config.hpp"

#include <string>
#include <vector>

namespace inquest::cli::remote {

struct Host {
    std::string name;                      ///< for messages
    std::vector<std::string> addresses{};  ///< or host names, in the order in which they are tried
    bool is_local = false;                 ///< commands run without ssh
    std::string proxmox_name{};            ///< empty: /etc/pve does not have its host key
};

Host this_host(const std::string& name);

/// A node of this Proxmox VE cluster, or else whatever `ssh root@NAME` reaches.
Host host_named(const std::string& name);

/// As host_named(), and also at its address on each path. Local if the member is this node.
Host member_host(const config::HostConfig& config, const std::string& name);

/// The nodes of this Proxmox VE cluster by name, also this one and those that are down. Empty on
/// other systems.
std::vector<Host> proxmox_hosts();

}  // namespace inquest::cli::remote
