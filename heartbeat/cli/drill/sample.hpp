// The cluster at one moment, read from the daemon's replies to `status` and `paths`. Pure.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/status.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::drill {

using NameSet = std::set<std::string>;

/// One direction of one path between two nodes.
struct Flow {
    std::string path;
    std::string receiver;
    std::string sender;

    bool touches(const std::string& node) const { return receiver == node || sender == node; }
    friend std::strong_ordering operator<=>(const Flow&, const Flow&) = default;
};

enum class FlowState : std::uint8_t {
    up,
    unsure,  ///< late, or the receiver has stalled
    silent,
    no_link,  ///< the receiver's own link is down
};

/// A path, and the hardware below it on this node.
struct PathWiring {
    std::string name;
    api::Word<PathKind> kind;
    std::string fate;
    NameSet ports;            ///< the working physical interfaces
    NameSet active_legs;      ///< those that its bond sends on
    bool is_bonded = false;   ///< each of `ports` can replace the others
    bool fails_over = false;  ///< its bond monitors the legs' carriers
    bool is_opaque = false;   ///< it may use cables beyond `ports`
    bool is_routed = false;   ///< `ports` are those of the current routes, which may move

    bool carries_ledger() const { return kind == PathKind::udp || kind == PathKind::rdma; }
};

struct Sample {
    std::string cluster;
    std::string self;
    NameSet peers;
    NameSet voters;
    std::int64_t spare_votes = 0;
    bool armed = false;
    bool maintenance = false;
    NameSet vms;  ///< guarded, and not stopped
    std::vector<PathWiring> paths;
    NameSet ports;                                 ///< of all paths
    std::map<Flow, FlowState> flows;               ///< from all current views
    std::map<Flow, Duration> beat_ages;            ///< of the flows that this node receives
    NameSet missing;                               ///< peers that are neither alive nor degraded
    NameSet emergencies;                           ///< sentences: worse than the loss of a path
    NameSet defects;                               ///< sentences: degraded peers and broken legs
    std::map<std::string, std::string> fenced_by;  ///< the devices that reported a peer off

    /// Why not every node hears every other on each path and leg; empty if they do.
    std::string flaw() const;
};

Sample read_sample(const api::Status& status, const api::Paths& paths);

/// `n1, n2 and n3`
std::string name_list(const NameSet& names);
/// `lan-a at n2`, `lan-a between n1 and n2` or `lan-a among n1, n2 and n3`, for each path.
std::string flow_list(const std::set<Flow>& flows);

}  // namespace inquest::cli::drill
