// Collects the input of PathHealth from what the daemon already knows. It makes no system call.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/path_health.hpp"
#include "heartbeat/daemon/network/traffic.hpp"

namespace inquest::daemon {

/// Leaves out disk paths, where a newer heartbeat may overwrite an unread one.
HealthSample health_sample(const config::HostConfig& config, const Traffic& traffic,
                           const Links& links);

}  // namespace inquest::daemon
