// The choices that each node stores for itself, and that an administrator makes once for all. They
// travel as the note of a token: a letter for each, a capital for yes.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <string>
#include <string_view>

namespace inquest::cli::setup {

/// What this node has. A choice that does not apply here is left to the invited node.
std::string note_of_choices(const Session& session);

/// Skips the letters of later releases.
Answers choices_in(std::string_view note);

}  // namespace inquest::cli::setup
