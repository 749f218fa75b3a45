// What an administrator does to a cluster with VMs: moves, drains, disarming, reboots, restarts
// and upgrades.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

/// Up to three tasks that begin before `length`.
void draw_administrator(Dice& dice, Scenario& scenario, Duration length);

/// The world begins at the oldest level, and all its events wait until every node is upgraded.
void begin_with_upgrade(Scenario& scenario);

}  // namespace inquest::sim
