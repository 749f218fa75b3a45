// `fence` and `fenceable` of `inquest status --json`: whether the fence devices are ready.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"

#include <optional>
#include <vector>

namespace inquest::daemon {

/// Each device for each node that it could switch off.
std::vector<api::FenceProbe> fence_seen_here(const ReplyContext& k);

/// Adds the same as the other members have reported it.
void add_fence_of_others(std::vector<api::FenceProbe>& all,
                         const std::vector<fencing::FenceView::RemoteProbe>& told,
                         const fencing::PowerHistory& power, const ClusterState& state,
                         const Clocks& clocks);

/// For each node: whether its fencing levels would work, by all members' recent probes.
std::vector<api::Fenceable> fenceable(const ReplyContext& k);

/// The power devices that do not switch their node.
std::vector<api::ContradictedDevice> contradicted_devices(const ReplyContext& k);
/// Those that are only cut off from their storage.
std::vector<api::CutOffMachine> removed_machines(const ReplyContext& k);

/// Levels that could report a node off while it runs, and devices that are too slow.
std::vector<api::Warning> fence_warnings(const ReplyContext& k);

/// Judges a device by this node's last probe, if that has succeeded.
std::optional<config::SlowPowerOff> slowness_of(const fencing::Fenceability& one);

}  // namespace inquest::daemon
