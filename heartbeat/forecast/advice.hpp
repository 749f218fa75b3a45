// Finds the changes that would shorten outages, by forecasting again with each of them.
#pragma once

#include "heartbeat/forecast/node_model.hpp"

#include <vector>

namespace inquest::forecast {

/// `today` has the forecast of each model. A repair comes first, then the change that saves most
/// over all nodes and faults; an outage that never ends outweighs any other.
std::vector<Advice> advice_for(const std::vector<NodeModel>& models,
                               const std::vector<NodeForecast>& today);

}  // namespace inquest::forecast
