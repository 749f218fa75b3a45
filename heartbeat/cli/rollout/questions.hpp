// Asks for what no survey can know, and lets the person change a line of the plan.
#pragma once

#include "heartbeat/cli/rollout/plan.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"

namespace inquest::cli::rollout {

void complete_plan(const setup::Dialogue& dialogue, Plan& plan);

/// Shows the plan until the person accepts it. False: the person declines.
bool agree_on_plan(const setup::Dialogue& dialogue, Plan& plan);

/// The answers that would give the node's stored BMC, without its password. Empty: it has none.
Keys stored_bmc_answers(const Plan& plan, const PlannedNode& node);

/// Asks for all settings of one BMC. Enter keeps those of the plan.
void change_bmc(const setup::Dialogue& dialogue, const Plan& plan, PlannedNode& node);

void change_watchdog(const setup::Dialogue& dialogue, PlannedNode& node);
void change_messages(const setup::Dialogue& dialogue, Plan& plan);

/// Stops unless the person has seen that each replaced machine is off.
void confirm_replacements(const setup::Dialogue& dialogue, const Plan& plan);

}  // namespace inquest::cli::rollout
