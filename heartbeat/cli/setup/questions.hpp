// Asks for what no survey can know, and lets the person change a line of the plan.
#pragma once

#include "heartbeat/cli/setup/member_questions.hpp"
#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

void complete_plan(Plan& plan, const ReachWitness& reach = {});

/// Shows the plan until the person accepts it. False: the person declines.
bool agree_on_plan(Plan& plan, const ReachWitness& reach = {});

/// Takes the node's watchdog from its choices. It asks unless the node has the watchdog `instead`.
void replace_failed_watchdog(Plan& plan, PlannedNode& node, const std::string& instead);

void change_messages(Plan& plan);

/// Stops unless the person has seen that each replaced machine is off.
void confirm_replacements(const Plan& plan);

}  // namespace inquest::cli::setup
