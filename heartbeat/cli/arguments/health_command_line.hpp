// The grammar of `inquest health`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

void describe_health(CLI::App& app, Command& command);

}  // namespace inquest::cli
