// The commands that start or stop several VMs, and wait for all of them. A VM that fails holds up
// no other one.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

/// `cluster stop` and `cluster start`.
wire::Exit run_cluster(const Command& command);

/// `vm stop` and `vm start`. Changes nothing unless all names are those of guarded VMs.
wire::Exit run_for_several_vms(const Command& command);

}  // namespace inquest::cli
