// What the steps could set up on this host, which may be bare. It changes nothing.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::cli::setup {

struct WatchdogOffer {
    std::string name;     ///< as the answer `watchdog`
    bool counts = false;  ///< it is trusted once `trust_watchdog` and `forbid_sleep` are yes
    bool needs_sleep_masked = false;
    Duration reset{};           ///< how long the other nodes wait beyond the lease of a new cluster
    std::int64_t timeouts = 0;  ///< how often `reset` counts a timeout that the timing sets
};

/// The best comes first. `none` is not among them.
std::vector<WatchdogOffer> watchdog_offers();
/// `counts` says whether it is trusted now.
WatchdogOffer configured_watchdog(const config::WatchdogConfig& chosen);

/// The name of a firewall that is on; empty: none.
std::string active_firewall();
/// True if that firewall has all rules that this node needs now. Pre: the node is a member.
bool has_firewall_rules(const Session& session, const std::string& firewall);
bool can_notify_proxmox();

}  // namespace inquest::cli::setup
