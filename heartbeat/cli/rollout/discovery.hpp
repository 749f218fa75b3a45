// Finds the nodes, and surveys them. It changes a node only after a question.
#pragma once

#include "heartbeat/cli/rollout/nodes.hpp"
#include "heartbeat/cli/setup/session.hpp"

namespace inquest::cli::rollout {

/// Fills `nodes.hosts`. This node comes first. Empty: ssh reaches no other node.
std::vector<Facts> discover(const setup::Session& session, Nodes& nodes);

}  // namespace inquest::cli::rollout
