// inquest upgrade --all: gives each node its turn, and stops at the first trouble.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

wire::Exit upgrade_all_nodes(const Command& command, const api::Status& before);

}  // namespace inquest::cli
