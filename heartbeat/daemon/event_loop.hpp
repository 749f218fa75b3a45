// The event loop. It drives the core, which is the pure class Node (core/node/node.hpp).
//
// At each of the core's deadlines it drains the sockets, wakes the core and carries out its
// actions. A heartbeat does not wake the thread. It is read at the next deadline, with the kernel's
// timestamp of its arrival. That saves most of the daemon's CPU time.
//
// The order of the steps in wake() is part of the safety argument (docs/internals/safety.md).
// No step may block.
#pragma once

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/daemon/control/control.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/bond_mender.hpp"
#include "heartbeat/daemon/network/detours.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/size_prober.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/node/event_reporter.hpp"
#include "heartbeat/daemon/node/guard_link.hpp"
#include "heartbeat/daemon/node/health_monitor.hpp"
#include "heartbeat/daemon/node/keeper_client.hpp"
#include "heartbeat/daemon/node/lease_enforcer.hpp"
#include "heartbeat/daemon/node/systemd_status.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>

namespace inquest::daemon {

class EventLoop {
 public:
    struct Parts {
        boost::asio::io_context& io;
        const config::HostConfig& config;
        Journal& journal;
        CoreDriver& core;
        Traffic& traffic;
        Links& links;
        Control& control;
        Membership& membership;
        LeaseEnforcer& lease;
        GuardLink& guard;
        KeeperClient& keeper;
        EventReporter& events;
        HealthMonitor& health;
        SystemdStatus& systemd;
        BondMender& bonds;
        Detours& detours;
    };

    explicit EventLoop(const Parts& parts);

    /// Call it at each of the core's deadlines.
    void wake();
    /// Passes changes of the network links to the core, and carries out its actions.
    void read_links();
    /// Announces the shutdown on every path: at once, and for two more beat intervals. Then the
    /// loop stops.
    void shut_down();
    /// The node was removed. It sends no more heartbeats, which its peers would only reject, but
    /// still serves the control socket.
    void stop_heartbeats();

    /// True if a control request can be served without delaying the next heartbeat.
    bool has_time() const;
    bool is_shutting_down() const { return is_shutting_down_; }
    bool is_silent() const { return is_silent_; }

 private:
    void receive_heartbeats(const Clocks& clocks);
    void carry_out(const Clocks& clocks);
    void mend_bonds(const Clocks& clocks);
    void route_detours(const Clocks& clocks);
    void publish_rdma_liveness(Instant now);

    boost::asio::io_context& io_;
    const config::HostConfig& config_;
    Journal& journal_;
    CoreDriver& core_;
    Traffic& traffic_;
    Links& links_;
    SizeProber size_prober_{config_, traffic_, links_};
    Control& control_;
    Membership& membership_;
    LeaseEnforcer& lease_;
    GuardLink& guard_;
    KeeperClient& keeper_;
    EventReporter& events_;
    HealthMonitor& health_;
    SystemdStatus& systemd_;
    BondMender& bonds_;
    Detours& detours_;
    bool is_silent_ = false;
    bool is_shutting_down_ = false;
    Instant started_at_ = read_clocks().now;
    Instant stops_at_ = never;
    std::uint64_t wakes_ = 0;
};

}  // namespace inquest::daemon
