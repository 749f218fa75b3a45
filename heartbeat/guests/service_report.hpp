// What this node tells the others about the service of the guarded VMs: lost storage, lost uplinks,
// what it has of the things that another node has lost, and which VMs are up.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/uplinks.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <set>

namespace inquest::guests {

/// A start holds the starts of lower priorities back for at most this long.
inline constexpr Duration priority_wait_max = std::chrono::seconds(10);

struct ServiceFacts {
    const wire::GuardStatus& status;
    const wire::Preflight* preflight;  ///< may be null
    const Uplinks& uplinks;
    const placement::Hosts& hosts;
    Instant now;
};

/// Completes the result of hypervisor_status().
void add_service_report(const ClusterState& state, MemberId self, const ServiceFacts& facts,
                        placement::HypervisorStatus& report);

/// The VMs of other nodes whose disks fail there, even if not for long yet.
std::set<VmUuid> doubted_vms(const ClusterState& state, MemberId self,
                             const placement::Hosts& hosts);

/// Sets DesiredVm::lacks_uplink, and withdraws the restart of a guest that is reached again.
void mark_lost_uplinks(const wire::Preflight& preflight, const Uplinks& uplinks,
                       wire::DesiredState& desired);

}  // namespace inquest::guests
