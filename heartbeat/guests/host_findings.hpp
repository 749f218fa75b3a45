// What would keep guarded VMs from running on this node, or harm them here, in sentences: one for
// each cause, however many VMs it concerns. Pure.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

namespace inquest::guests {

inline constexpr const char* host_check_name = "guarded VMs";

/// Without what a VM lacks on a node that it may not run on.
api::Checks host_findings(const wire::Preflight& preflight, const ClusterState& state,
                          MemberId self);

/// The same faults as the other members need them for placement, within its limits.
placement::Findings placement_findings(const wire::Preflight& preflight, const ClusterState& state,
                                       MemberId self);

}  // namespace inquest::guests
