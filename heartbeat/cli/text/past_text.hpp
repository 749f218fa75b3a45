// Incidents and the look back, drawn.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/incidents/past.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

std::string incidents_text(const Screen& screen, const std::vector<incidents::Incident>& incidents);

/// Empty unless this node is cut off from the cluster's history.
std::string away_text(const Screen& screen, std::optional<Wall> since);

/// Stands above the events of an incident in which this node was away.
std::string missed_text(const Screen& screen);

/// Its headline, and a row for each downtime.
std::string incident_head(const Screen& screen, const incidents::Incident& incident,
                          const api::Vms& guarded, Wall now);

/// `condemn_after` is the silence that an armed cluster bears; nothing: it is not known.
std::string report_text(const Screen& screen, const incidents::Past& past,
                        std::optional<Duration> condemn_after);
/// The same for programs, on one line.
std::string report_json(const incidents::Past& past, std::optional<Duration> condemn_after);

}  // namespace inquest::cli
