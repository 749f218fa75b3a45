// Asks for what no survey can know, and lets the person change a line of the plan.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"
#include "heartbeat/cli/setup/steps/dialogue.hpp"

namespace inquest::cli::setup {

void complete_plan(const Dialogue& dialogue, Plan& plan);

/// Shows the plan until the person accepts it. False: the person declines.
bool agree_on_plan(const Dialogue& dialogue, Plan& plan);

/// Takes the node's watchdog from its choices. It asks unless the node has the watchdog `instead`.
void replace_failed_watchdog(const Dialogue& dialogue, Plan& plan, PlannedNode& node,
                             const std::string& instead);

void change_messages(const Dialogue& dialogue, Plan& plan);

/// Stops unless the person has seen that each replaced machine is off.
void confirm_replacements(const Dialogue& dialogue, const Plan& plan);

}  // namespace inquest::cli::setup
