// Delivers each event to the journal, to `inquest events --follow`, to the alert program, to the
// event log, and to the memory that peers read over RDMA if this node hangs.
//
// No call blocks. The caller must call tick() once in each wake, for flapping and path warnings.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/daemon/control/control.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/path_health.hpp"
#include "heartbeat/daemon/network/path_history.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/guests/downtime_meter.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::daemon {

class EventReporter {
 public:
    struct Parts {
        const config::HostConfig& config;
        const CoreDriver& core;
        Journal& journal;
        Control& control;
        Membership& membership;
        EventLogThread& event_log;
        Traffic& traffic;
        const Links& links;
    };

    explicit EventReporter(const Parts& parts);

    void report(const Transition& transition, const Clocks& clocks);
    /// This node's end of a path has failed or recovered.
    void report_local_side(std::size_t path, bool good, const std::string& reason);
    /// Reports the events that have been read from hung peers since the last call.
    void report_hung_peer_events(const Clocks& clocks);
    /// A peer's kernel has announced a panic.
    void report_panic(MemberId member, const std::string& reason, const Clocks& clocks);
    void report_downtime(const guests::DowntimeMeter::Change& change, const Clocks& clocks);
    void tick(const Clocks& clocks);

    /// The verdicts and entries since the last call, for the cluster's history.
    std::vector<Transition> take_recent() { return std::exchange(recent_, {}); }
    /// Of the transitions since the start.
    std::uint64_t count() const { return count_; }
    const PathHistory& history() const { return history_; }
    const PathHealth& path_health() const { return path_health_; }
    const std::map<std::string, FinalLog>& final_log() const { return final_log_; }

 private:
    void report_path_health(const PathHealth::Change& change, const Clocks& clocks);
    /// Delivers an event that has no kind in the core.
    void record_named(std::string_view name, const Transition& fields, Level level,
                      const std::string& line, const Clocks& clocks);
    /// The same for an alert.
    void report_named(std::string_view name, const Transition& fields, Level level,
                      const std::string& line, const Clocks& clocks);

    const config::HostConfig& config_;
    const CoreDriver& core_;
    Journal& journal_;
    Control& control_;
    Membership& membership_;
    EventLogThread& event_log_;
    Traffic& traffic_;
    const Links& links_;
    PathHistory history_;
    std::uint64_t count_ = 0;
    std::vector<Transition> recent_;
    PathHealth path_health_;
    Instant sample_due_;
    std::map<std::string, FinalLog> final_log_;  ///< the newest, by the peer's name
};

}  // namespace inquest::daemon
