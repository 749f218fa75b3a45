// Applies an accepted plan, round by round. Each round may be repeated.
#pragma once

#include "heartbeat/cli/rollout/nodes.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"

namespace inquest::cli::rollout {

/// It asks only after a BMC or the test message has failed.
void apply_plan(const setup::Dialogue& dialogue, const Nodes& nodes, Plan plan);

}  // namespace inquest::cli::rollout
