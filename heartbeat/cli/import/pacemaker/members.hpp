// Nodes and links become members and paths.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/conversion.hpp"

namespace inquest::cli::importing::pacemaker {

/// Sets `cluster` and `answers_toml`. Afterwards `cib.nodes` has only nodes that are members.
void import_members(const Sources& sources, Cib& cib, Conversion& result);

}  // namespace inquest::cli::importing::pacemaker
