// Whether a VM waits a moment for its last node.
//
// After a cold start the nodes get their leases and their storage within seconds of each other, and
// the first would take all VMs. So a VM waits while the node that would get it has only just become
// able to run it. A failover never waits, because its last node is condemned. Nor does a VM whose
// last node is heard and has not booted since it had the VM, as when only a quorum has returned.
#pragma once

#include "heartbeat/placement/scheduler.hpp"

namespace inquest::placement {

/// Pre: the VM has no owner, and would start on `chosen` now.
bool awaits_last_node(const ClusterState& state, const Hosts& hosts, const Scheduler& scheduler,
                      const GuardedVm& vm, MemberId chosen);

/// The same wait for a VM that its last node owns already, but cannot start yet.
/// Pre: the VM has an owner.
bool stays_with_last_node(const Scheduler& scheduler, const GuardedVm& vm);

/// True if the VM's storage is down on `chosen`, which is not its last node. A start there would
/// only hang, and keep the VM from a last node that is back before the storage is.
bool awaits_storage(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                    MemberId chosen);

}  // namespace inquest::placement
