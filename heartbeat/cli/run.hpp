// Runs one command: asks the daemon or looks for itself, prints, and says what to exit with.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

/// Prints to standard output, and failures to standard error.
wire::Exit run(const Command& typed);

/// For completion; empty where inquestd does not answer.
std::vector<std::string> vm_names(const Command& command);

}  // namespace inquest::cli
