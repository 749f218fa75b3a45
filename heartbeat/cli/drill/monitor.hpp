// Samples the cluster through this node's inquestd. Every wait may throw DrillStopped.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/drill/outage_log.hpp"

#include <functional>

namespace inquest::cli::drill {

Or<Sample> take_sample(const Command& command);

/// Throws DrillStopped unless `unasked` is empty.
void stop_for(const Damage& unasked);

class ClusterMonitor {
 public:
    ClusterMonitor(const Command& command, const Sample& first, Duration path_limit);

    const Sample& latest() const { return latest_; }
    /// The monitor starts a new log after each wait for a healthy cluster.
    const OutageLog& log() const { return log_; }
    /// The time in which all nodes notice a fault and report it to this one.
    Duration settling() const { return settling_; }

    /// Takes a sample. Stops the drill if the members or the paths have changed.
    void refresh();
    /// The same, and stops the drill for any lasting damage.
    void expect_no_damage();

    // In these, `watch` takes the samples.

    /// Waits for `length`, and until the damage has not changed for that long.
    void await_steady(Duration length, const std::function<void()>& watch);
    /// Waits until the cluster is healthy and all ports are back.
    void await_health(const std::function<void()>& watch);
    /// The same, and until `length` has passed without an outage. A busy node's short silence is
    /// none.
    void await_lasting_health(Duration length, const std::function<void()>& watch);

    /// Lets a late heartbeat pass. Stops the drill if the cluster stays unhealthy.
    void require_health();

 private:
    std::string flaw() const;

    const Command& command_;
    Duration settling_;
    Sample latest_;
    OutageLog log_;
};

}  // namespace inquest::cli::drill
