// What the changes of paths and legs add up to while this daemon runs: who flaps, which paths are
// lost together. It hears every transition that is told, and has some of its own to tell.
#pragma once

#include "heartbeat/core/detector/arrival.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/daemon/network/flapping.hpp"
#include "heartbeat/daemon/network/joint_losses.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::daemon {

class PathHistory {
 public:
    /// `cluster` lives as long, and may change. `self` is this node's name.
    PathHistory(const ClusterConfig& cluster, std::string self);

    /// Takes note. Result: a path or leg flaps from now on.
    std::optional<Transition> heed(const Transition& transition, const Clocks& clocks);
    /// The same for this node's own half of a path.
    std::optional<Transition> own_half(PathId path, Way way, const Clocks& clocks);
    /// At each wake: what has become calm.
    std::vector<Transition> tick(const Clocks& clocks);

    /// Nobody is told of this alert: that its path or leg flaps was told already.
    bool holds_back(const Transition& alert);

    const JointLosses& joint_losses() const { return losses_; }
    const Flapping& flapping() const { return flapping_; }
    /// A path to a peer is also down while this node's own half of it is.
    bool is_up(const Flapping::Flap& flap) const;

 private:
    std::optional<Transition> went(const Subject& subject, Way way, const Clocks& clocks);
    void heed_path(const Transition& transition);
    Transition transition(const Subject& subject, Instant now) const;

    const ClusterConfig& cluster_;
    std::string self_;
    JointLosses losses_;
    Flapping flapping_;
    /// Peers that have stopped cleanly. Their silence says nothing about a path.
    std::set<std::string> stopped_;
    /// By peer: when an alert called it partitioned last.
    std::map<std::string, Instant> cut_told_;
    Instant tick_at_{};
};

}  // namespace inquest::daemon
