// inquest setup: from a bare host to a member of an armed cluster.
#pragma once

#include "heartbeat/cli/setup/session.hpp"

namespace inquest::cli::setup {

wire::Exit run_wizard(const Command& command, RunCommand run);

}  // namespace inquest::cli::setup
