// Lists this machine's watchdogs, and loads the chosen one's driver now and at each boot.
#pragma once

#include "heartbeat/cli/setup/steps/answer_file.hpp"

#include <string>

namespace inquest::cli::setup {

/// The `device` for node.toml; empty: the answer is none.
std::string load_watchdog(const AnswerFile& answers);

}  // namespace inquest::cli::setup
