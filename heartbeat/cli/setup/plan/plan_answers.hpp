// Turns the plan into what each node is given. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

/// They hold no secret, and none for a setting that stays as it is.
Keys answers_of(const Plan& plan, const PlannedNode& node);

/// For a witness that setup reaches by ssh.
Keys witness_answers(const Plan& plan);

/// The text for `inquest setup --answers`.
std::string answers_text(const Keys& answers);

/// The arguments of `inquest invite`.
Names invitation_of(const Plan& plan, const PlannedNode& node);

/// The secrets files of the stored devices that the node is to run, unless it has them.
std::set<std::string> lacking_fence_secrets(const Plan& plan, const PlannedNode& node);

}  // namespace inquest::cli::setup
