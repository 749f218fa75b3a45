// Switches VMs of this node between pve-ha-manager and Inquest. The README lists the steps.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/import/plan/ha_cluster.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"

#include <tl/expected.hpp>

#include <string>

namespace inquest::cli::importing {

struct Situation {
    HaCluster ha;
    InquestView inquest;
    Plan plan;  ///< for the import or for the way back, as the command says
};

tl::expected<Situation, std::string> read_situation(const Command& command);

/// Blocks the items of this node for reasons that only this node can see.
void check_here(const Command& command, Situation& situation);

/// Carries out the items of this node, and stores each result in its item.
void switch_here(const Command& command, const std::string& self, Plan& plan);

}  // namespace inquest::cli::importing
