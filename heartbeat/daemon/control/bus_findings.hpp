// Turns the counters of the bus into findings for `inquest doctor`. Pure.
#pragma once

#include "heartbeat/api/doctor.hpp"
#include "heartbeat/bus/carrier.hpp"

namespace inquest::daemon {

api::Checks bus_findings(const bus::Counters& counters);

/// All of them, refusals by reason; zeros among the reasons are left out.
api::BusCounters bus_counters(const bus::Counters& counters);

}  // namespace inquest::daemon
