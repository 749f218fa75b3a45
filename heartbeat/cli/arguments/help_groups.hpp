// The groups in which `inquest --help` lists the commands, the daily ones first.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

namespace inquest::cli {

/// Pre: `app` has all its commands, since a later one would inherit the layout.
void group_help(CLI::App& app);

}  // namespace inquest::cli
