// The grammar of the commands that set this host up and maintain it.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

void describe_setup(CLI::App& app, Command& command);
/// `drill`, `upgrade` and `bundle`.
void describe_upkeep(CLI::App& app, Command& command);

}  // namespace inquest::cli
