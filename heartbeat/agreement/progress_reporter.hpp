// A follower's reports to the coordinator: the index that it has applied durably, and the level
// that its program reads. The reply carries the coordinator's time of day.
//
// The coordinator drops keys and gives votes because of a report. So a node reports only what no
// crash can undo, and nothing while it lacks a key or while its heartbeats are refused. While its
// bus loads keys, the ProgressReport keeps its index, and a LoadingReport has the newer one.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <cstdint>
#include <optional>

namespace inquest::agreement {

class ProgressReporter {
 public:
    explicit ProgressReporter(const Replica& replica)
        : durable_{replica.state.index, replica.state.hash},
          due_(replica.now),
          answered_(replica.now) {}

    void report_if_due(Step& step);
    /// Makes the next report due at once, because the coordinator may wait for it.
    void hurry() { due_ = {}; }
    Instant next_deadline() const { return due_; }

    void take(const Replica& replica, MemberId from, const ClockReport& clock);
    /// How far this node's time of day is ahead of the coordinator's, to about a second.
    std::optional<std::int64_t> seconds_ahead(const Replica& replica) const;
    /// True if this node coordinates, or a coordinator has answered one of its last three reports.
    bool has_coordinator(const Replica& replica) const;
    /// A coordinator has answered this node after it had applied the entry at this index.
    std::uint64_t answered_index(const Replica& replica) const {
        return replica.coordinates() ? replica.state.index : answered_index_;
    }

 private:
    void report_loading(Step& step);

    ProgressReport durable_;
    LoadingReport loading_;
    Instant due_;
    Instant answered_;              ///< or the start
    std::uint64_t sent_index_ = 0;  ///< applied when the last report left
    std::uint64_t answered_index_ = 0;
    MemberId compared_with_ = no_member_id;
    std::int64_t seconds_ahead_ = 0;
};

}  // namespace inquest::agreement
