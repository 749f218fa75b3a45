// The grammar of `inquest vm` and `inquest capacity`, with the help that each of them prints.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"

#include <tl/expected.hpp>

#include <string>
#include <string_view>

namespace CLI {
class App;
}

namespace inquest::cli {

void describe_vms(CLI::App& app, Command& command);

/// --live and --restart, for a verb that moves VMs and has its --timeout already.
void add_move_flags(CLI::App& verb, VmOptions& typed);

/// "3/1h": three in an hour; "3/1" is the same. Error: what is wrong with it.
tl::expected<RestartLimit, std::string> restart_limit(std::string_view typed);

}  // namespace inquest::cli
