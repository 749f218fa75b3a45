// Names the VMs that lose their failover at level 5, because no other node can prove that it has
// their disks.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

/// It relies only on what the daemons of 0.5 report, and on this node's storage.
void warn_of_unshared_disks(const Command& command, const api::Status& status);

}  // namespace inquest::cli
