// What the next run proposes after an interrupted one. It holds no secret. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

std::string answers_to_keep(const Plan& plan);
/// An empty or damaged text proposes nothing.
void recall_answers(Plan& plan, const std::string& kept);

}  // namespace inquest::cli::setup
