// Applies an accepted plan, round by round. Each round may be repeated.
#pragma once

#include "heartbeat/cli/setup/nodes.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// It asks only for missing secrets, and after a BMC, a watchdog or the test message has failed.
void apply_plan(const Session& session, const Nodes& nodes, Plan plan);

}  // namespace inquest::cli::setup
