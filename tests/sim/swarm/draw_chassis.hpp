// Worlds in which the whole chassis goes down and comes back. They have three or four nodes
// with Ceph, and guests that are slow to shut down and have an order.
#pragma once

#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/swarm/draw.hpp"

namespace inquest::sim {

/// The guests set its length, whatever the drawing says. Pre: that allows three or four nodes.
Scenario draw_chassis(Dice& dice, const Drawing& drawing);

}  // namespace inquest::sim
