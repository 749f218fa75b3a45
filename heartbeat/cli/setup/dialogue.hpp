// Asks a question at the terminal.
#pragma once

#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"

#include <string>

namespace inquest::cli::setup {

/// Asks again after a wrong answer.
std::string ask_user(const Question& question);
bool user_agrees(const std::string& prompt, bool is_proposed);

}  // namespace inquest::cli::setup
