// Finds the nodes, and surveys them. It changes a node only after a question.
#pragma once

#include "heartbeat/cli/setup/nodes.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// Fills `nodes.hosts`. This node comes first. Empty: ssh reaches no other node.
std::vector<Facts> discover(const Session& session, Nodes& nodes);

}  // namespace inquest::cli::setup
