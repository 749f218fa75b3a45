// Connects this node's lease to the watchdog, the lease file and the other members.
//
// The core decides when to feed the watchdog. This class gives it the facts: whether the watchdog
// is open, whether VMs may run here, and whether the lease is enforced. It also writes the lease's
// end to the lease file, for inquest-holder and for the next daemon.
//
// The caller must, in each wake:
//   1. call accept_watchdog(), track_newly_guarded_vms() and update_arming() before it wakes the
//   core;
//   2. call save_lease_if_needed() after that, and before it sends a heartbeat.
// The file then never holds a longer lease than any member counts on.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <tl/expected.hpp>

#include <optional>
#include <string>

namespace inquest::daemon {

class LeaseEnforcer {
 public:
    LeaseEnforcer(CoreDriver& core, WatchdogControl& watchdog, Membership& membership,
                  const config::HostConfig& config)
        : core_(core), watchdog_(watchdog), membership_(membership), config_(config) {}

    /// Passes the watchdog to the core, if the holder has just handed it over.
    void accept_watchdog();
    /// Updates whether `inquest vm guard` may just have made this node the owner of a running VM.
    void track_newly_guarded_vms();
    /// Starts or stops enforcing the lease, as the ledger demands. If it returns true, the caller
    /// must update the guard at once.
    [[nodiscard]] bool update_arming();
    void save_lease_if_needed();
    void save_lease();
    /// Opens the watchdog once the cluster is armed and this node holds a lease.
    void tick_watchdog(Instant now);
    void feed_watchdog() { watchdog_.feed(); }
    /// Disarms the watchdog unless a VM may run here. `is_removed`: the node owns no VM any more.
    void close_watchdog_if_safe(bool is_removed, bool has_guard);

    /// Call it before the ledger acknowledges the entry that caused the update.
    void take_ledger_update(const LedgerView& update);
    /// `status` is empty if the guard has disconnected. An error says why the guard must not be
    /// trusted.
    tl::expected<void, std::string> take_guard_status(
        const std::optional<wire::GuardStatus>& status);
    /// Reports to the core and the members whether VMs run here, and which watchdog covers them.
    void publish_vms();
    void publish_enforcement();

    /// The right to run VMs. It needs a lease, committed self-fencing times and storage access. A
    /// condemnation does not shorten it: the node is heard and acquitted, or its lease expires.
    wire::LeaseUpdate vm_lease() const;
    /// The lease by the heartbeats alone, whatever the ledger says.
    wire::LeaseUpdate lease_without_ledger() const;
    Armed armed() const { return armed_; }

 private:
    CoreDriver& core_;
    WatchdogControl& watchdog_;
    Membership& membership_;
    const config::HostConfig& config_;
    Armed armed_ = Armed::no;
    bool vms_outlive_lease_ = false;     ///< by the guard's last status
    std::optional<bool> was_enrolling_;  ///< nothing: the guard has not reported yet
    bool may_own_more_ = false;          ///< than the local ledger shows
};

}  // namespace inquest::daemon
