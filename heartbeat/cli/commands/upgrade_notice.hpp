// Says before an upgrade which settings will change, and which nodes will lose their failover.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// One line for each kind of change, and for each such node. Pure.
std::vector<std::string> upgrade_notices(const ClusterState& state, const config::HostConfig& host);

void say_upgrade_notices(const Command& command);

}  // namespace inquest::cli
