// Fence devices for a drawn world, and what is wrong with them.
#pragma once

#include "tests/sim/story/scenario.hpp"
#include "tests/sim/swarm/dice.hpp"

namespace inquest::sim {

/// Sometimes none. None of them lies: a device that does is outside of what can be kept.
void draw_fences(Dice& dice, Scenario& scenario, Duration length);
/// Mostly the levels that `inquest setup` recommends; else some that administrators write by hand.
void draw_fences_as_set_up(Dice& dice, Scenario& scenario, Duration length);
/// Where there are devices a person may want to use them.
void draw_wishes(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
