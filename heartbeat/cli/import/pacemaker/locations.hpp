// Where each primitive may run, and where it prefers to.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/relations.hpp"

#include <map>
#include <string>

namespace inquest::cli::importing::pacemaker {

/// By the member's name.
using NodeScores = std::map<std::string, int>;
/// For each primitive, the nodes that may run it.
using Locations = std::map<std::string, NodeScores>;

Locations read_locations(Cib& cib, const Relations& relations, Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
