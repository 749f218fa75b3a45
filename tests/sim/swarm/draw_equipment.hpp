// What is wrong with the equipment of a world with VMs: hosts short of memory or without a bridge,
// state disks, storage, and fence devices that fail for some askers.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

void draw_equipment(Dice& dice, Scenario& scenario, Duration length);
/// One host has replicas under the names of the shared disks from the start. It may be repaired.
void draw_look_alikes(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
