// A read-only view of the daemon, from which the replies of the control socket are built.
//
// It holds references: use it on the event loop's thread, and only until the reply function
// returns.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/control/panic_reception.hpp"
#include "heartbeat/daemon/events/event_log.hpp"
#include "heartbeat/daemon/events/logged_event.hpp"
#include "heartbeat/daemon/host/privileges.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/bond_mender.hpp"
#include "heartbeat/daemon/network/detours.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/path_health.hpp"
#include "heartbeat/daemon/network/path_history.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"
#include "heartbeat/guests/outage_watch.hpp"
#include "heartbeat/guests/uplinks.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest::daemon {

/// A hung peer's last events, read from its memory over RDMA.
struct FinalLog {
    Instant read{};
    std::vector<std::string> lines;  ///< oldest first
};

struct ReplyContext {
    const config::HostConfig& config;
    const Node& node;
    const Traffic& traffic;
    const std::vector<Privilege>& privileges;
    std::uint64_t log_dropped = 0;
    const EventLog::Health& event_log;
    Clocks clocks;
    const Membership& membership;
    const WatchdogControl& watchdog;
    const Links& links;
    const BondMender& bonds;
    const Detours& detours;
    const PathHistory& history;
    const PathHealth& path_health;
    const std::map<std::string, FinalLog>& final_log;  ///< by name of the peer
    const guests::OutageWatch& outages;
    const PanicReception& panics;
    const guests::Uplinks& uplinks;
    bool kept = false;                           ///< inquest-keeper supervises this daemon
    const wire::Preflight* preflight = nullptr;  ///< of this node for guarded VMs; null: not known
    const wire::GuardStatus* guard = nullptr;    ///< null: no trusted guard
};

}  // namespace inquest::daemon
