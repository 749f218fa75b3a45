// Defects of the ports, the switches and the trunk of a world with bonds.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_network_parts(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
