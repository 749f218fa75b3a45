// Tells an administrator about a contradicted power device.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// The subject is the device: "it has reported n3 off while n3 was running".
std::string contradiction_cause(const AgreedMember& member, const Contradiction& known);
std::string contradiction_remedy(const AgreedMember& member, const Contradiction& known);
/// Empty unless VMs may have run twice.
std::string disks_to_check(const ClusterState& state, const Contradiction& known);

}  // namespace inquest
