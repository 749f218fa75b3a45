// inquest setup: a plan for all nodes or for this one at a terminal, or else an answer file.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

wire::Exit run_setup(const Command& command, RunCommand run);

}  // namespace inquest::cli::setup
