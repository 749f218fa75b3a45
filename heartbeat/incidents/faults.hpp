// The separate faults within an incident, each with its own duration and consequences.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/incidents/silence.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::incidents {

/// A node that is degraded for a shorter time only had late heartbeats.
inline constexpr Duration blip_max = std::chrono::seconds(2);

/// Higher is worse; 0 if the verdict is no fault.
std::ptrdiff_t severity(std::string_view verdict);

/// One period in which a node was degraded, or one in which it was worse than that.
struct NodeFault {
    std::string node;
    std::string verdict;  ///< the worst
    std::string latest;   ///< the newest verdict, also the one that ended it; or "removed"
    std::string reason;
    Wall begin{};
    std::optional<Wall> end;
    std::set<std::string> dead_paths;  ///< each with its failure domain: "lan-a (sw-a)"
    bool is_fenced = false;
    std::set<std::string> fenced_by;
    std::map<std::string, std::string> new_owners;  ///< by VM
    /// If not empty, this has failed and not the node: a part of the network, which is `degraded`,
    /// or the cluster. `latest` is then its state in words, and `node` may be empty.
    std::string part{};
    std::vector<Silence> nodes_off{};  ///< while the cluster had no quorum

    bool is_of_network() const { return !part.empty() && verdict == "degraded"; }
    bool is_of_cluster() const { return !part.empty() && !is_of_network(); }
};

/// The paths that kept losing single heartbeats during these events.
std::set<std::string> lossy_paths_of(std::span<const Event> events);

/// `events` are one node's, oldest first; the result is in the same order.
std::vector<NodeFault> faults_of(std::span<const Event> events);

}  // namespace inquest::incidents
