// inquest setup: one plan for all nodes where a person and ssh are at hand, else the wizard of one.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

wire::Exit run_setup(const Command& command, RunCommand run);

}  // namespace inquest::cli::setup
