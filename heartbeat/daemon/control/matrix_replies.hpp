// `matrix` of `inquest status --json`: how each member hears each other one on each path.
#pragma once

#include "heartbeat/core/node/node.hpp"

#include <string>

namespace inquest::daemon {

std::string matrix_of_status(const NodeReport& report, const ClusterConfig& cluster);

}  // namespace inquest::daemon
