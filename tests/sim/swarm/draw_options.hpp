// A person changes options of VMs that run, before and after their faults.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_option_changes(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
