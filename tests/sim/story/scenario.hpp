// One thing to run: a cluster, a timeline, a seed. From a directory, a bare timeline file, or
// drawn.
#pragma once

#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/world/timeline.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace inquest::sim {

/// The oldest level at which a world can begin.
inline constexpr Level oldest_level = 4;

/// What a timeline says of guests, and a bare one of fence devices.
struct Furniture {
    int vms = 0;
    std::vector<std::string> fence;  ///< levels, as written
};

struct Scenario {
    std::string name;       ///< of the directory or file; `seed-17` where it was drawn
    ClusterConfig cluster;  ///< all machines
    Nodes outside;          ///< those that are no members at the start
    Furniture furniture;
    std::uint64_t seed = 1;
    Events events;
    Duration length{};  ///< the instant of `end`
    /// The run goes on past `end` while a wanted VM is down, for at most so long.
    Duration overtime{};
    Level level = supported_level;  ///< of the ledger, and of each program until its `upgrade`
    std::optional<Bond> bond{};
    std::optional<PathId> ceph{};  ///< the path of a Ceph on the machines
};

}  // namespace inquest::sim
