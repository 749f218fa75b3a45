// The plan on one screen of 80 columns. Pure.
#pragma once

#include "heartbeat/cli/rollout/plan.hpp"

namespace inquest::cli::rollout {

std::string plan_text(const Plan& plan);

}  // namespace inquest::cli::rollout
