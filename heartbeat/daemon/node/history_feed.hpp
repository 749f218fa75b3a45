// Hands the event log's thread what it needs for the VMs' history: the coordinator's measurements,
// the peers' messages, and once a second a peer to compare with.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/guests/downtime_meter.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace inquest::daemon {

class HistoryFeed {
 public:
    HistoryFeed(MemberId self, Membership& membership, EventLogThread& event_log)
        : self_(self), membership_(membership), event_log_(event_log) {}

    /// Call it after each update of the meter, with that update's changes.
    void survey(const guests::DowntimeMeter& meter,
                const std::vector<guests::DowntimeMeter::Change>& changes, const Clocks& clocks);
    /// Call it in each wake.
    void exchange(Instant now);

 private:
    MemberId self_;
    Membership& membership_;
    EventLogThread& event_log_;
    std::uint64_t surveyed_index_ = 0;
    std::optional<Instant> measured_at_;
    Instant watching_since_{};
    Instant survey_due_{};
    Instant offer_due_{};
    std::size_t turn_ = 0;
};

}  // namespace inquest::daemon
