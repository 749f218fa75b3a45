// Whether a living host has truly lost its storage or its guests' uplink, and whether another host
// has had it meanwhile. The judges `acts-where-it-helps` and `no-harm` go by this.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "tests/sim/judges/guest_history.hpp"

#include <cstddef>

namespace inquest::sim {

/// The VM's disks have been out there for the policy's timeout, until a moment before `when`.
bool has_lost_storage(const World& world, const ClusterState& state, const GuestHistory::OfVm& vm,
                      std::size_t host, Moment when);
/// They have answered throughout that timeout, but for breaks that no probe need notice.
bool has_had_storage(const World& world, const ClusterState& state, const GuestHistory::OfVm& vm,
                     std::size_t host);

bool has_lost_uplink(const World& world, std::size_t host);
/// Its guests have had no uplink for the time after which the manual allows a restart.
bool has_long_lost_uplink(const World& world, std::size_t host, Moment when);
bool has_had_uplink(const World& world, std::size_t host);

}  // namespace inquest::sim
