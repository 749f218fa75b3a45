// Makes the plan of one node: the first of a cluster, one that has a token, or a member.
#pragma once

#include "heartbeat/cli/setup/nodes.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// Stops the setup if there is none.
Plan plan_of(const std::vector<Facts>& nodes);

Plan plan_for_this_node(const Session& session, Nodes& nodes);

}  // namespace inquest::cli::setup
