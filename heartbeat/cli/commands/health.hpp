// `inquest health`: the list of what is wrong, its mutes and its codes.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/health/host/asking.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

wire::Exit run_health(const Command& command);

/// As health::survey(). On a host that is no node, the error says so.
api::Or<health::Survey> survey_node(const Command& command);

}  // namespace inquest::cli
