// A long look back: would this cluster have failed over, and how close was it?
#pragma once

#include "heartbeat/incidents/incident.hpp"
#include "heartbeat/incidents/silence.hpp"
#include "heartbeat/incidents/vm_availability.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace inquest::incidents {

/// How much of the time a peer was heard on a path.
struct Availability {
    std::string peer;
    std::string path;
    double share = 1;  ///< 0..1
    std::size_t silences = 0;
    Duration longest{};
    Duration silent{};  ///< in all
};

/// No device could have switched the node off.
struct Unfenceable {
    std::string node;
    Duration length{};
    std::size_t times = 0;
};

struct Past {
    Wall begin{};  ///< of what is known; events before it are gone, or were not asked for
    Wall end{};
    std::vector<Incident> incidents;  ///< for the caller to add
    std::vector<Event> failovers;     ///< that an armed cluster would have begun
    std::vector<Silence> closest;     ///< see longest_outages(); for the caller to add
    std::vector<Availability> paths;
    std::vector<Unfenceable> gaps;
    std::vector<Wall> rejoined;       ///< this node has missed the time before each
    std::vector<VmAvailability> vms;  ///< for the caller to add
    /// From then on `vms` comes from the cluster's history, and this node has missed nothing.
    std::optional<Wall> shared_since{};
    std::vector<Wall> unmeasured{};             ///< all nodes have missed the time before each
    std::optional<Wall> away_since{};           ///< this node is cut off now; for the caller to add
    std::vector<std::string> without_device{};  ///< nodes, as of now; for the caller to add
    bool is_armed = true;                       ///< as of now; for the caller to add
};

/// `all` events of one node, oldest first, up to `now`. The period begins with the first of them,
/// or at `since` if that is later.
Past look_back(const std::vector<Event>& all, Wall now, Wall since = {});

/// The outages of nodes in these incidents that last beyond `since`: the longest first, five at
/// most.
std::vector<Silence> longest_outages(const std::vector<Incident>& incidents, Wall now,
                                     Wall since = {});

}  // namespace inquest::incidents
