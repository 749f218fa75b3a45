// `inquest doctor`: checks this node, tells inquestd the result, and shows the cluster's list.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

/// It works without inquestd too. For the wizard it prints no result.
wire::Exit run_doctor(const Command& command);

/// Says so if a restart of inquestd would restore cluster.toml.
void note_restorable_config(const Command& command);

}  // namespace inquest::cli
