// Connects inquest-guardd to the rest of the daemon.
//
//     ledger, lease, the peers' reports ──> GuardClient ──> inquest-guardd
//     inquest-guardd ──> GuardClient ──> LeaseEnforcer, then the other members
//
// The caller must call client().receive() before the core decides on a watchdog feed.
#pragma once

#include "heartbeat/daemon/clients/guard_client.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/detours.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/node/lease_enforcer.hpp"
#include "heartbeat/daemon/node/uplink_monitor.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <boost/asio/io_context.hpp>
#include <tl/expected.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace inquest::daemon {

class GuardLink {
 public:
    struct Parts {
        boost::asio::io_context& io;
        std::filesystem::path socket;
        Journal& journal;
        Duration lease_length{};
        const CoreDriver& core;
        Membership& membership;
        LeaseEnforcer& lease;
        const Links& links;
        const Traffic& traffic;
        const Detours& detours;
        /// Returns the speed of a path in Mb/s; 0: unknown.
        std::function<std::uint64_t(const std::string& path)> speed_of;
    };

    /// Throws Failure if the socket cannot be created.
    explicit GuardLink(const Parts& parts);
    GuardLink(const GuardLink&) = delete;
    GuardLink& operator=(const GuardLink&) = delete;

    GuardClient& client() { return client_; }
    const guests::Uplinks& uplinks() const { return uplink_monitor_.uplinks(); }
    /// The daemon shuts down: from now on it reports this node as unable to take VMs.
    void begin_shutdown() { is_shutting_down_ = true; }

 private:
    GuardClient::Callbacks callbacks();
    const ClusterState* current_state() const;
    void add_migration_paths(wire::DesiredState& desired) const;
    tl::expected<void, std::string> take_status(const std::optional<wire::GuardStatus>& status);
    void report_hypervisor(const std::optional<wire::GuardStatus>& status);

    MemberId self_;
    Membership& membership_;
    LeaseEnforcer& lease_;
    const CoreDriver& core_;
    const Traffic& traffic_;
    const Detours& detours_;
    std::function<std::uint64_t(const std::string& path)> speed_of_;
    bool is_shutting_down_ = false;
    UplinkMonitor uplink_monitor_;
    GuardClient client_;
};

}  // namespace inquest::daemon
