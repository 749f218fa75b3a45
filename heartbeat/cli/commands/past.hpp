// The verbs that look back: incidents, the history of a node, and the report before `inquest arm`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

wire::Exit run_incident_list(const Command& command);
wire::Exit run_incident_show(const Command& command);
wire::Exit run_incident_export(const Command& command);
wire::Exit run_history(const Command& command);
wire::Exit run_report(const Command& command);

}  // namespace inquest::cli
