// Whether a living host has truly lost its storage or its guests' uplink, and whether another host
// has had it meanwhile. The judges `acts-where-it-helps`, `no-harm` and `runs` go by this.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "tests/sim/world/world.hpp"

#include <cstddef>

namespace inquest::sim {

/// Its storage has been out for the policy's timeout, until a moment before `when` at least.
bool has_lost_storage(const World& world, const ClusterState& state, std::size_t host, Moment when);
/// Its storage has answered throughout that timeout, but for breaks that no probe need notice.
bool has_had_storage(const World& world, const ClusterState& state, std::size_t host);

bool has_lost_uplink(const World& world, std::size_t host);
/// Its guests have had no uplink for the time after which the manual allows a restart.
bool has_long_lost_uplink(const World& world, std::size_t host, Moment when);
bool has_had_uplink(const World& world, std::size_t host);

}  // namespace inquest::sim
