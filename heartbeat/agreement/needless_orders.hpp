// Gives up a silent device's order to power off a host whose storage has returned, or whose VMs
// a storage cut has freed. In the second case the host has probably lost power with its BMC, and
// the order would switch it off while it boots again.
//
// An open order bars the acquittal, and a device's timeout may be longer than the host's lease. So
// the member that runs the order ends it early, and reports a failure, as it does at the timeout.
#pragma once

#include "heartbeat/agreement/fence_orders.hpp"
#include "heartbeat/agreement/power_evidence.hpp"
#include "heartbeat/agreement/vm_ownership.hpp"

namespace inquest::agreement {

void give_up_needless_orders(Step& step, const VmOwnership& vms, const PowerEvidence& power,
                             FenceOrders& orders);

}  // namespace inquest::agreement
