// Proposals from /etc/pve. On other hosts the survey is empty, and so are they.
#pragma once

#include "vmguard/proxmox/config/survey.hpp"

#include <string>

namespace inquest::cli::setup {

/// Read once.
const proxmox::Survey& proxmox_cluster();

/// Inquest's spelling of a name.
std::string lower_case(std::string name);

/// The key under which corosync has this address of this node; empty: corosync does not use it.
std::string corosync_link(const std::string& own);

/// Empty: not known.
std::string corosync_address(const std::string& node, const std::string& link);

}  // namespace inquest::cli::setup
