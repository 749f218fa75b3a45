// Decides which path a live migration takes (docs/reference/placement.md). Pure.
//
// A broken path comes last, but stays in the list: TCP may pass where heartbeats do not, and an
// attempt costs the guest nothing.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/node/report.hpp"
#include "heartbeat/wire/local/desired_state.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace inquest::guests {

/// What the heartbeats do not show about a path to one peer.
struct PathFacts {
    std::uint64_t megabits_per_second = 0;  ///< 0: unknown
    bool loses_large_frames = false;
    double outbound_loss = 0;        ///< the share of this node's heartbeats that the peer misses
    std::optional<PathId> detour{};  ///< the path that carries this one's traffic
};
using FactsOfPath = std::function<PathFacts(PathId path, MemberId peer)>;

/// The enabled IP paths from the node of `report` to `peer`, the best first.
wire::MigrationPaths migration_paths(const ClusterState& state, const NodeReport& report,
                                     const std::string& peer, const FactsOfPath& facts_of);

/// Fills in the paths and the address for each peer, and for each VM that leaves.
void add_migration_paths(const ClusterState& state, const NodeReport& report,
                         const FactsOfPath& facts_of, wire::DesiredState& desired);

}  // namespace inquest::guests
