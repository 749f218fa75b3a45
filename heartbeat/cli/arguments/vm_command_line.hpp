// The grammar of `inquest vm` and `inquest capacity`, with the help that each of them prints.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace CLI {
class App;
}

namespace inquest::cli {

void describe_vms(CLI::App& app, Command& command);

/// --live and --restart, for a verb that moves VMs and has its --timeout already.
void add_move_flags(CLI::App& verb, VmOptions& typed);

}  // namespace inquest::cli
