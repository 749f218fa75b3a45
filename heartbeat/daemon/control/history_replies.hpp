// Flapping, correlated losses and path warnings, for `status`, `paths` and `inquest doctor`.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"
#include "netmon/findings.hpp"

#include <nlohmann/json_fwd.hpp>

#include <vector>

namespace inquest::daemon {

/// Paths and legs whose alerts are held back, with the time that this lasts at least.
nlohmann::ordered_json flapping(const ReplyContext& context);

/// Pairs of paths that are lost together, unless cluster.toml gives both one fate.
nlohmann::ordered_json lost_together(const ReplyContext& context);
std::vector<netmon::Finding> joint_loss_findings(const ReplyContext& context);

/// Paths that are getting worse.
nlohmann::ordered_json path_warnings(const ReplyContext& context);

}  // namespace inquest::daemon
