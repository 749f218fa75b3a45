// Fits a node's report into its messages on the bus.
#pragma once

#include "heartbeat/api/findings.hpp"

#include <string>

namespace inquest::health {

/// Of a report that is too long, it drops onsets first, and then the mildest findings.
std::string report_text(api::HostReport report);

}  // namespace inquest::health
