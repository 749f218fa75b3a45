// Gives up a silent device's order to power off a host whose storage has returned.
//
// An open order bars the acquittal, and a device's timeout may be longer than the host's lease. So
// the member that runs the order ends it early, and reports a failure, as it does at the timeout.
#pragma once

#include "heartbeat/agreement/fence_orders.hpp"
#include "heartbeat/agreement/vm_ownership.hpp"

namespace inquest::agreement {

void give_up_needless_orders(Step& step, const VmOwnership& vms, FenceOrders& orders);

}  // namespace inquest::agreement
