// Faults of one storage or of all, which often outlast the run, and what meets them.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_storage(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
