// Draws what people do past Inquest: snapshots, pivots, starts with virsh, and clones of members.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_bypasses(Dice& dice, Scenario& scenario, Duration length);
/// An unguarded domain of libvirt, which a person then guards on another node.
void draw_unguarded(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
