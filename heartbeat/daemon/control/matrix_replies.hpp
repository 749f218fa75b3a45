// `matrix` of `inquest status --json`: how each member hears each other one on each path.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/core/node/node.hpp"

namespace inquest::daemon {

api::PathMatrix matrix_of_status(const NodeReport& report, const ClusterConfig& cluster);

}  // namespace inquest::daemon
