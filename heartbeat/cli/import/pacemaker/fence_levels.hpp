// The fencing topology becomes each member's levels.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/cli/import/pacemaker/locations.hpp"

namespace inquest::cli::importing::pacemaker {

/// Adds devices and levels to `cluster`, and sets `secrets`.
void import_fencing(Cib& cib, const Locations& locations, Conversion& result);

}  // namespace inquest::cli::importing::pacemaker
