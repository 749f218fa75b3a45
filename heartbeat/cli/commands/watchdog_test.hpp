// What other commands need to know of `inquest watchdog test`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// Why the test would refuse to reset `node`, which is this one: a VM runs here, or may start.
std::optional<wire::ErrorMessage> watchdog_test_obstacle(const Command& command,
                                                         const std::string& node);

}  // namespace inquest::cli
