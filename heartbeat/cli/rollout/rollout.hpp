// inquest setup: one plan for all nodes where a person and ssh are at hand, else the wizard of one.
#pragma once

#include "heartbeat/cli/setup/session.hpp"

namespace inquest::cli::rollout {

wire::Exit run_setup(const Command& command, setup::RunCommand run);

}  // namespace inquest::cli::rollout
