// The plan on one screen of 80 columns. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

std::string plan_text(const Plan& plan);

}  // namespace inquest::cli::setup
