// Hypervisors that migrate as Proxmox VE does, its buttons, and faults in the middle of a
// hand-over.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_proxmox(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
