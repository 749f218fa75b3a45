// A sound cluster by chance.
#pragma once

#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/swarm/draw.hpp"

namespace inquest::sim {

/// One that a bare timeline can describe, and in which every two nodes share a path.
ClusterConfig draw_cluster(Dice& dice, const Drawing& drawing);
/// With the timings and votes that `inquest setup` leaves, on one to three UDP paths.
ClusterConfig draw_cluster_as_set_up(Dice& dice, const Drawing& drawing);

/// Three or four nodes with Ceph, a bond of two ports, InfiniBand, BMCs and VMs, and no events yet.
/// Pre: the drawing allows three or four nodes.
Scenario draw_ceph_cluster(Dice& dice, Drawing drawing);
/// Half of those clusters have their Ceph on InfiniBand, and detours.
void draw_ceph_network(Dice& dice, Scenario& scenario, Duration length);

}  // namespace inquest::sim
