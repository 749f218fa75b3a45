// inquest check: a Nagios plugin. It prints one line on standard output whatever happens, and its
// exit code is the number of a CheckState, without the meaning that wire::Exit gives that number.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

wire::Exit run_check(const Command& command);

wire::Exit refuse_check_usage(const std::string& why);

}  // namespace inquest::cli
