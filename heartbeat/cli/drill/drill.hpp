// inquest drill: guided tests of the cables, switches, RDMA cards, fence devices and watchdog.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli::drill {

wire::Exit run_drill(const Command& command);

}  // namespace inquest::cli::drill
