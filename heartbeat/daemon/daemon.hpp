// The composition root of inquestd: it creates the parts, connects them, and runs the event loop.
//
//     Traffic, Links ── heartbeats, link state ──> CoreDriver ── heartbeats ──> Traffic
//     CoreDriver ── proposals, contacts ──> Membership ── ledger updates ──> LeaseEnforcer
//     GuardLink ── running VMs ──> LeaseEnforcer ── lease, feeds ──> WatchdogControl
//     Membership ── committed state ──> GuardLink; ── configuration ──> reconfigure()
//     PanicListener ── panics of peers ──> Membership
//     every part ── events ──> EventReporter ──> Journal, EventLogThread, Control
//     Control ── requests ──> ControlRequests
//
// All parts run on the thread that calls run(). None calls back before run() has begun.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/control/control.hpp"
#include "heartbeat/daemon/control/control_requests.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/event_loop.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/privileges.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/membership/startup.hpp"
#include "heartbeat/daemon/network/bond_mender.hpp"
#include "heartbeat/daemon/network/detours.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/node/event_reporter.hpp"
#include "heartbeat/daemon/node/guard_link.hpp"
#include "heartbeat/daemon/node/health_monitor.hpp"
#include "heartbeat/daemon/node/keeper_client.hpp"
#include "heartbeat/daemon/node/lease_enforcer.hpp"
#include "heartbeat/daemon/node/panic_listener.hpp"
#include "heartbeat/daemon/node/systemd_status.hpp"
#include "heartbeat/daemon/node/witness_stay.hpp"
#include "heartbeat/daemon/reload.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace inquest::daemon {

class Daemon {
 public:
    struct Parts {
        MembershipStart membership;
        Identity identity;
        std::filesystem::path etc;  ///< the configuration, read again on SIGHUP
        std::filesystem::path run;  ///< sockets and the lease file; lasts for one boot
        Journal& journal;
        std::filesystem::path state;  ///< the ledger and the event log
        std::string boot_id;
        SupervisorLine supervisor;
    };

    /// Opens every socket and file. Throws Failure with a one-line message.
    explicit Daemon(Parts parts);
    ~Daemon();

    /// Runs until a signal or a fatal error stops the daemon. Returns the exit code.
    int run();

 private:
    void open_network(const std::filesystem::path& run);
    void open_control(const std::filesystem::path& run);
    void open_membership(Parts& parts);
    void open_event_log(const Parts& parts);
    void connect_parts(const Parts& parts);
    Membership::Callbacks membership_callbacks();
    ReplyContext reply_context() const;
    void take(EventLogOutput output);
    void wait_for_signal();
    void reloaded(Reload::Files files);
    void reconfigure(HostFiles files);
    void report_configuration(std::vector<std::string> differences, const Clocks& clocks);

    config::HostConfig config_;
    Journal& journal_;
    SupervisorLine supervisor_;
    WatchdogControl watchdog_;
    boost::asio::io_context io_;
    Traffic traffic_;
    CoreDriver core_;
    boost::asio::signal_set signals_;
    std::vector<Privilege> privileges_;
    EventLog::Health event_log_health_;
    bool failed_ = false;
    std::unique_ptr<Links> links_;
    std::unique_ptr<BondMender> bonds_;
    std::unique_ptr<Detours> detours_;
    KeeperClient keeper_;
    std::unique_ptr<Control> control_;
    std::unique_ptr<Reload> reload_;
    std::unique_ptr<Membership> membership_;
    std::unique_ptr<LeaseEnforcer> lease_;
    std::unique_ptr<GuardLink> guard_;
    std::unique_ptr<EventLogThread> event_log_;  ///< the first thread to end: it posts to io_
    std::unique_ptr<EventReporter> events_;
    std::unique_ptr<FindingExchange> findings_;
    std::unique_ptr<HealthMonitor> health_;
    std::unique_ptr<PanicListener> panics_;
    std::unique_ptr<SystemdStatus> systemd_;
    std::unique_ptr<ControlRequests> requests_;
    std::unique_ptr<EventLoop> loop_;
    std::unique_ptr<WitnessStay> stay_;  ///< from the first signal to stop
};

}  // namespace inquest::daemon
