// The choices that each node stores for itself, and that an administrator makes once for all. They
// travel as the note of a token: a letter for each, a capital for yes. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

#include <string>
#include <string_view>

namespace inquest::cli::setup {

/// A choice that does not apply to this plan is left to the invited node.
std::string note_of_choices(const Plan& plan);

/// Skips the letters of later releases.
void adopt_choices(Plan& plan, std::string_view note);

}  // namespace inquest::cli::setup
