// Asks for the addresses, logins and protocols of the BMCs.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

void ask_missing_bmcs(Plan& plan);

/// Asks for all settings of one BMC. Enter keeps those of the plan.
void change_bmc(const Plan& plan, PlannedNode& node);

/// The answers that would give the node's stored BMC, without its password. Empty: it has none.
Keys stored_bmc_answers(const Plan& plan, const PlannedNode& node);

/// After a failed test. Enter keeps the settings of the plan.
void correct_bmc(const Plan& plan, PlannedNode& node);

/// Offers the node's corrected settings to the BMCs that have the `failed` ones.
void share_bmc_correction(Plan& plan, const PlannedNode& node, const Keys& failed);

}  // namespace inquest::cli::setup
