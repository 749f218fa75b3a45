// What would keep guarded VMs from running on this node, or harm them here, in sentences: one for
// each cause, however many VMs it concerns. Pure.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <string>
#include <vector>

namespace inquest::guests {

struct HostFinding {
    std::string what;
    std::string remedy;
};

/// Without what a VM lacks on a node that it may not run on.
std::vector<HostFinding> host_findings(const wire::Preflight& preflight, const ClusterState& state,
                                       MemberId self);

/// The same faults as the other members need them for placement, within its limits.
placement::Findings placement_findings(const wire::Preflight& preflight, const ClusterState& state,
                                       MemberId self);

}  // namespace inquest::guests
