// What has failed since the cluster was last healthy, and since when. Pure.
//
// Nodes notice one fault at different times, and a busy node misses a heartbeat. So the drill
// draws conclusions only from what has lasted.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/cli/drill/sample.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace inquest::cli::drill {

struct Damage {
    std::set<Flow> flows;
    NameSet ports;
    NameSet emergencies;

    bool empty() const { return flows.empty() && ports.empty() && emergencies.empty(); }
    /// `eth0 is down and heartbeats are missing on lan-a at n1`; only the emergencies, if any.
    std::string description() const;
    friend bool operator==(const Damage&, const Damage&) = default;
};

class OutageLog {
 public:
    explicit OutageLog(Sample healthy = {});

    void add(const Sample& sample, Instant now);

    const Sample& healthy() const { return healthy_; }
    /// What is down in the last sample, and has been for `length`.
    Damage damage(Duration length = {}) const;
    /// A link is down on some node, or other damage has lasted for `settling`.
    bool has_outage(Duration settling) const;
    Duration unchanged_for() const { return now_ - changed_; }
    /// The paths on which the node reports that its own link is down.
    NameSet paths_without_link(const std::string& node) const;
    /// The paths with a flow that went down and came back.
    const NameSet& interrupted() const { return interrupted_; }
    /// From the last heartbeat that this node received on `flows` until it knew of the failure of
    /// them all: an upper bound of the detection time. Nothing if one is not down.
    std::optional<Duration> detection_time(const std::set<Flow>& flows) const;

 private:
    Sample healthy_;
    Instant now_{};
    Instant changed_{};
    std::map<Flow, Instant> flows_;
    std::map<std::string, Instant> ports_;
    std::map<std::string, Instant> emergencies_;
    std::map<Flow, Instant> last_beats_;
    std::set<Flow> without_link_;
    NameSet interrupted_;
};

}  // namespace inquest::cli::drill
