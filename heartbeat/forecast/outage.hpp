// The outage of one node's VMs after one fault: its fencing, their storage, and their start.
#pragma once

#include "heartbeat/forecast/node_model.hpp"

namespace inquest::forecast {

/// That of the VM which starts last.
Outage outage_of(const NodeModel& model, Fault fault);

}  // namespace inquest::forecast
