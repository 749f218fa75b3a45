// Faults of one storage or of all, which often outlast the run, and what meets them.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_storage(Dice& dice, Scenario& scenario, Duration length);
/// Chooses `storage_timeout`. With the default it stretches the storage faults, and the world.
void draw_storage_timeout(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
