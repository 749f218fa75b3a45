// What the hypervisor's knowledge of a guest means for its health check.
#pragma once

#include "heartbeat/core/cluster/health_check.hpp"
#include "vmguard/rules/health_watch.hpp"
#include "vmguard/rules/hypervisor.hpp"

namespace inquest::vmguard {

/// Completes the result of a check that has not passed with what the hypervisor knows.
HealthResult with_guest_state(HealthResult result, HealthCheck::Kind kind, const GuestState& guest);

/// `drain`: how long the guest's open disk requests took to end; nothing: they have not ended.
HealthResult with_drain(HealthResult result, std::optional<Duration> drain);

}  // namespace inquest::vmguard
