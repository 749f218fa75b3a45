// Runs a mailer, or an administrator's program.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::notify {

/// Blocks until the program exits. Its children may go on, since a mailer delivers from one; at the
/// timeout they are killed with it. `words` begin with its path, which only root may write.
std::optional<Error> run_program(const std::vector<std::string>& words,
                                 const std::vector<std::string>& variables,
                                 const std::string& input, Duration timeout);

}  // namespace inquest::notify
