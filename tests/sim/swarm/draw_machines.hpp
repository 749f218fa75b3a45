// Draws work on the hardware: BMCs that are swapped and mended, machines that are replaced, and
// system disks that are restored from a copy.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

/// May delay the other events, so it is drawn last.
void draw_machines(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
