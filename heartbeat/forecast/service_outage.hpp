// The outage of a living node's VMs when it loses its storage or its uplink, or a guest hangs.
#pragma once

#include "heartbeat/forecast/node_model.hpp"

namespace inquest::forecast {

/// Has only the faults for which a VM of the node has an action.
std::map<ServiceFault, Outage> service_outages_of(const NodeModel& model);

}  // namespace inquest::forecast
