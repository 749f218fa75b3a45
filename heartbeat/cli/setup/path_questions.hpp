// Asks for the paths of a new cluster, and for the addresses of new nodes.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

/// Asks for what no survey shows: whether the cards share a switch, and the shared disks.
void complete_paths(Plan& plan);
void change_paths(Plan& plan);

/// On each used path. A node that was not surveyed gets guesses as proposals.
void ask_addresses(const Plan& plan, PlannedNode& node);

}  // namespace inquest::cli::setup
