// A few incidents of the kind that a site has, far enough apart for a recovery to finish. Most of
// what fails stays so: no repair comes to the cluster's aid.
#pragma once

#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/world/timeline.hpp"

namespace inquest::sim {

/// They begin before `length`, and `end` follows them.
Events draw_incidents(Dice& dice, const ClusterConfig& cluster, Duration length);

}  // namespace inquest::sim
