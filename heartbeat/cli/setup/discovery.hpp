// Finds the nodes, and surveys them. It changes a node only after a question.
#pragma once

#include "heartbeat/cli/setup/nodes.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// Fills `nodes.hosts`. This node comes first. Empty: ssh reaches no other node.
std::vector<Facts> discover(const Session& session, Nodes& nodes);

/// The facts of this node, which may be a witness. It installs nothing. Unless it `has_token`, a
/// node with files needs its inquestd.
Facts survey_this_node(const Session& session, Nodes& nodes, bool has_token);

/// Adds the host to `nodes.hosts`. Nothing: it is not reached, and the reason is printed.
std::optional<Facts> reach_witness(const Session& session, Nodes& nodes, const std::string& name);

}  // namespace inquest::cli::setup
