// Turns the failure, recovery or failover of a bond's leg into an event of this node, for the log
// and for alerts. The path itself stays up meanwhile.
#pragma once

#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "netmon/legs.hpp"

#include <string>

namespace inquest::daemon {

/// `facts` names bond and leg; `path` all paths that go over the bond, with commas between them.
/// `self` is this node's name.
Transition transition_of(const netmon::LegChange& change, const ClusterConfig& cluster,
                         const std::string& self, Instant now);

}  // namespace inquest::daemon
