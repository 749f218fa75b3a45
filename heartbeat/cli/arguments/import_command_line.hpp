// The grammar of `inquest import`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

void describe_import(CLI::App& app, Command& command);

}  // namespace inquest::cli
