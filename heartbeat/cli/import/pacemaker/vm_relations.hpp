// Colocations and orders become `group`, `spread`, `together` and `after`.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/cli/import/pacemaker/relations.hpp"

namespace inquest::cli::importing::pacemaker {

void apply_relations(const Cib& cib, const Relations& relations, Vms& vms, Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
