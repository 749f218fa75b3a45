// `inquest import`: takes VMs over from another cluster manager, and gives them back.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli::importing {

wire::Exit run_proxmox(const Command& command);
wire::Exit run_pacemaker(const Command& command);

/// For `doctor`: a warning if an interrupted switch has left VMs without a manager.
void add_unfinished_check(const Command& command, api::Checks& checks);

}  // namespace inquest::cli::importing
