// Which machines reach each other, and the groups that corosync and Ceph form from that.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <bitset>
#include <vector>

namespace inquest::sim {

/// By place.
using HostSet = std::bitset<members_max>;
/// For each machine, itself and those with which it exchanges packets in both directions.
using Mesh = std::vector<HostSet>;

/// Splits the living machines into groups in which each reaches every other. Returns the group of
/// each machine, which is empty for a dead one. The best connected machines come together first.
std::vector<HostSet> groups_in(const Mesh& mesh, const HostSet& living);

inline bool is_within(const HostSet& part, const HostSet& whole) { return (part & ~whole).none(); }

}  // namespace inquest::sim
