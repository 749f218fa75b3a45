// Hands the event log's thread what it needs for the cluster's history: the coordinator's
// measurements, this node's absences, the peers' messages, and once a second a peer to compare
// with.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/guests/downtime_meter.hpp"
#include "heartbeat/health/assess.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::daemon {

class HistoryFeed {
 public:
    HistoryFeed(MemberId self, Membership& membership, EventLogThread& event_log)
        : self_(self), membership_(membership), event_log_(event_log) {}

    /// Call it in each wake. Every node follows the faults, since it may become the coordinator.
    void take(const std::vector<Transition>& events, const std::vector<health::FailedPart>& parts,
              const Clocks& clocks);
    /// Call it after each update of the meter, with that update's changes.
    void survey(const guests::DowntimeMeter& meter,
                const std::vector<guests::DowntimeMeter::Change>& changes, const Clocks& clocks);
    /// Call it in each wake.
    void exchange(const Clocks& clocks);

 private:
    /// A note, and when this node made it.
    struct Held {
        incidents::HistoryNote note;
        Instant at;
    };

    std::vector<incidents::HistoryNote> release(Instant until);
    void add_faults(const ClusterState& state, Instant now, incidents::VmSurvey& seen) const;
    std::vector<incidents::HistoryNote> own_notes(const AgreementRunner& runner,
                                                  const Clocks& clocks);

    MemberId self_;
    Membership& membership_;
    EventLogThread& event_log_;
    std::uint64_t surveyed_index_ = 0;
    std::optional<Instant> measured_at_;
    Instant watching_since_{};
    Instant survey_due_{};
    Instant offer_due_{};
    std::size_t turn_ = 0;
    bool is_away_ = true;  ///< it has not measured for a while, or not yet under one coordinator
    MemberId followed_ = no_member_id;
    Instant followed_since_{};
    std::set<std::uint64_t> halted_;  ///< since the last survey
    std::deque<Held> held_;
    std::map<std::string, incidents::HistoryNote> verdicts_;  ///< by node
    std::map<std::string, Held> parts_;                       ///< by name
};

}  // namespace inquest::daemon
