// How far this node's guests have come since their starts, for the VMs that start after them.
#pragma once

#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/wire/local/guard_status.hpp"

#include <map>
#include <vector>

namespace inquest::guests {

/// What the guard sees now of each running VM that another names in its `--after`.
std::map<VmUuid, StartProgress> seen_progress(const GuardedVms& vms,
                                              const wire::GuardStatus& status, Instant now);

/// The reports that the ledger lacks. Only a new start takes progress back, because a new guard and
/// the destination of a migration count from zero.
std::vector<VmProgressed> progress_reports(const GuardedVms& vms, const wire::GuardStatus& status,
                                           const ThisBoot& here, Instant now);

}  // namespace inquest::guests
