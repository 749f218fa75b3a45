// Asks for the members that a plan invites: nodes that join by a token, and a witness.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

#include <functional>
#include <optional>
#include <string>

namespace inquest::cli::setup {

/// Surveys a host by ssh. Nothing: it is not reached. Without this function, a witness gets a
/// token.
using ReachWitness = std::function<std::optional<Facts>(const std::string&)>;

/// Pre: the plan is for one node.
void ask_nodes_to_invite(Plan& plan);

/// True if the cluster would have two members, or if its witness has not joined.
bool lacks_witness(const Plan& plan);
void ask_witness(Plan& plan, const ReachWitness& reach);

}  // namespace inquest::cli::setup
