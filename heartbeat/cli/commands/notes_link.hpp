// The link to the status page in the datacenter's Notes of Proxmox VE. It names no node, so one
// serves the whole cluster. Both functions return false if the Notes cannot be written.
#pragma once

#include <string>

namespace inquest::cli {

/// Only once for a cluster: a link that a person has deleted stays deleted.
bool add_notes_link(const std::string& port);

/// Afterwards the link can be added again.
bool remove_notes_link();

}  // namespace inquest::cli
