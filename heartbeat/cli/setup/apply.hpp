// Applies an accepted plan, round by round. Each round may be repeated.
#pragma once

#include "heartbeat/cli/setup/nodes.hpp"
#include "heartbeat/cli/setup/steps/dialogue.hpp"

namespace inquest::cli::setup {

/// It asks only after a BMC or the test message has failed.
void apply_plan(const Dialogue& dialogue, const Nodes& nodes, Plan plan);

}  // namespace inquest::cli::setup
