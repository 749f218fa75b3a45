// The checks that run once a second: VM storage, findings about VMs, the state disk,
// inquest-holder, and VMs that stay down. Downtime is measured more often.
//
// The caller calls check() in each wake, after the heartbeats have left. Each fault is reported as
// one event when it begins, and one when it ends.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/daemon/control/finding_exchange.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/node/event_reporter.hpp"
#include "heartbeat/daemon/node/history_feed.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"
#include "heartbeat/guests/downtime_meter.hpp"
#include "heartbeat/guests/outage_watch.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/guests/storage_watch.hpp"
#include "heartbeat/guests/vm_findings.hpp"

namespace inquest::daemon {

class HealthMonitor {
 public:
    HealthMonitor(const CoreDriver& core, Membership& membership, WatchdogControl& watchdog,
                  EventLogThread& event_log, EventReporter& events, FindingExchange& exchange)
        : core_(core),
          membership_(membership),
          watchdog_(watchdog),
          event_log_(event_log),
          events_(events),
          exchange_(exchange),
          history_(core.identity().self, membership, event_log) {}

    void check(const Clocks& clocks);
    bool is_disk_hanging() const;
    const guests::OutageWatch& outages() const { return outages_; }

 private:
    void report_storage(const Clocks& clocks);
    void report_findings(const AgreementRunner& runner, const Clocks& clocks);
    void report_services(const AgreementRunner& runner, const placement::Hosts& hosts,
                         const Clocks& clocks);
    void report_holder(const Clocks& clocks);
    void measure_downtime(const Clocks& clocks);
    void report_outages(const AgreementRunner& runner, const Clocks& clocks);

    const CoreDriver& core_;
    Membership& membership_;
    WatchdogControl& watchdog_;
    const EventLogThread& event_log_;
    EventReporter& events_;
    FindingExchange& exchange_;
    HistoryFeed history_;
    guests::DowntimeMeter downtime_;
    guests::FindingWatch findings_;
    guests::OutageWatch outages_;
    guests::ServiceWatch services_;
    guests::StorageWatch storage_;
    Instant downtime_due_{};
    Instant health_due_{};
    Instant storage_due_{};
    std::ptrdiff_t condemned_ = 0;    ///< members, at the last look at the storage
    bool is_holder_missing_ = false;  ///< as reported last
};

}  // namespace inquest::daemon
