// The fields `forecast` and `advice` of the reply about guarded VMs.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/forecast/forecast.hpp"
#include "heartbeat/placement/plans.hpp"

#include <vector>

namespace inquest::daemon {

/// What this node knows of the members, their fence devices and the VMs' storage.
forecast::Inputs forecast_inputs(const ReplyContext& context, const ClusterState& state);

/// It can run on any thread. `shortages`: the capacity() of that state and those hosts.
void add_forecast(const ClusterState& state, const placement::Hosts& hosts, forecast::Inputs inputs,
                  const std::vector<placement::Shortage>& shortages, api::Vms& reply);

}  // namespace inquest::daemon
