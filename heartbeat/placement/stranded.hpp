// Recovers the VMs of a stranded owner: one that has lost their storage, and also the ledger.
//
// Heartbeats on a bond's leg or on a disk still renew its lease, but it can neither report nor
// release a VM. So the decision has two halves. The owner finds that its guests lose nothing by a
// fencing, and says so in its heartbeats. The coordinator finds that they are better off elsewhere
// (remedy.hpp).
#pragma once

#include "heartbeat/placement/host_report.hpp"

namespace inquest::placement {

/// The half of an owner that has no coordinator.
bool is_stranded(const ClusterState& state, MemberId self, const HypervisorStatus& seen);

}  // namespace inquest::placement
