// Runs one command: asks the daemon or looks for itself, prints, and says what to exit with.
#pragma once

#include "heartbeat/cli/client/command_line.hpp"
#include "heartbeat/wire/local/local.hpp"

namespace inquest::cli {

/// Prints to standard output, and failures to standard error.
wire::Exit run(const Command& typed);

}  // namespace inquest::cli
