// Flapping, correlated losses and path warnings, for `status`, `paths` and `inquest doctor`.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "netmon/findings.hpp"

#include <vector>

namespace inquest::daemon {

/// Paths and legs whose alerts are held back, with the time that this lasts at least.
std::vector<api::Flap> flapping(const PathHistory& history, const Clocks& clocks);

/// Pairs of paths that are lost together, unless cluster.toml gives both one fate.
std::vector<api::JointLoss> lost_together(const ReplyContext& context);
std::vector<netmon::Finding> joint_loss_findings(const ReplyContext& context);

/// Paths that are getting worse.
std::vector<api::PathWarning> path_warnings(const PathHealth& path_health, const Clocks& clocks);

}  // namespace inquest::daemon
