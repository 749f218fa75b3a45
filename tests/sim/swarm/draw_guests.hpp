// The options of `inquest vm guard` for health, order and placement, and the faults of guests.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

/// It moves the `end` of a world that gets them, so that their timeouts and waits can pass.
void draw_guests(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
