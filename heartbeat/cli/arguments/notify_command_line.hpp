// The grammar of `inquest notify`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

void describe_notify(CLI::App& app, Command& command);

}  // namespace inquest::cli
