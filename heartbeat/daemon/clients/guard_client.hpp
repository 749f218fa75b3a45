// inquestd's end of the connection to inquest-guardd.
//
//     committed state, this boot, its lease ──> DesiredState ──> guard
//     guard ──> GuardStatus ──> Callbacks::on_status
//
// The whole desired state is sent at each change and at least once a second, so a lost message does
// no harm. The guard acts on its own and knows when the lease ends. No call here waits for it.
#pragma once

#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/daemon/clients/guard_socket.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/guests/vm_lookup.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <boost/asio/io_context.hpp>
#include <tl/expected.hpp>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace inquest::daemon {

class GuardClient {
 public:
    struct Callbacks {
        /// The committed state; nullptr if there is no ledger, or it has not caught up.
        std::function<const ClusterState*()> state;
        /// This node's right to run VMs; zero if it has none.
        std::function<wire::LeaseUpdate()> lease;
        /// The lease alone: it keeps running VMs alive while no DesiredState can be sent.
        std::function<wire::LeaseUpdate()> lease_without_ledger;
        /// Adds what the ledger does not hold: handled failures, lost uplinks and migration paths.
        std::function<void(wire::DesiredState&)> complete;
        /// The guard has sent its status, or has disconnected (nothing). After an error the guard
        /// is not trusted, and gets no desired state.
        std::function<tl::expected<void, std::string>(const std::optional<wire::GuardStatus>&)>
            on_status;
        /// newest_preflight() has changed.
        std::function<void()> on_preflight;
        /// The members' reports, which show whether a migration's destination is ready.
        std::function<placement::Hosts()> hosts;
        std::function<void(const wire::DefinitionProposal&)> on_proposal;
        /// The questions and answers of the other nodes' guards.
        std::function<wire::DiskReport()> disk_report;
        std::function<bool()> vote_needed;
    };

    /// Throws Failure if the socket cannot be created. `lease_length` is the longest lease that an
    /// earlier run of inquestd may have given the guard.
    GuardClient(boost::asio::io_context& io, std::filesystem::path socket, Journal& journal,
                guests::ThisBoot here, Duration lease_length, Callbacks callbacks);

    /// Call it whenever the committed state changes. A timer calls it too.
    void send_desired_state();
    /// One message covers a burst of calls. Only a start may wait like that: the guard must know of
    /// a condemnation before this node declares that it starts no VM.
    void send_soon();
    /// Handles the guard's waiting messages. Call it before each decision to feed the watchdog.
    void receive() { socket_.receive(); }

    /// Asks the guard to describe a local VM. Returns nullptr until the answer is complete.
    const wire::VmLookupResult* find(const std::string& name);
    /// The last such answer, without asking again.
    const wire::VmLookupResult* found(const std::string& name) const {
        return vm_lookup_.known(name);
    }
    /// An administrator has confirmed that the VM runs nowhere else. Signs of activity no longer
    /// block its start in this epoch.
    void override_veto(const VmUuid& uuid, std::uint64_t epoch) { overridden_[uuid] = epoch; }
    bool has_guard() const { return socket_.has_guard(); }
    /// The time since the guard's last message, which is due each second; zero without a guard.
    Duration silent_for(Instant now) const {
        return has_guard() ? std::max(now - heard_at_, Duration::zero()) : Duration::zero();
    }
    /// Nothing unless a trusted guard is connected.
    const std::optional<wire::GuardStatus>& status() const { return status_; }
    /// What would hinder or harm VMs here; nullptr if the guard has not reported it lately.
    const wire::Preflight* preflight() const;
    /// The same at any age; nullptr if this guard has sent none.
    const wire::Preflight* newest_preflight() const { return preflight_ ? &*preflight_ : nullptr; }

 private:
    void on_connect();
    void on_report(const wire::GuardReport& report);
    void on_disconnect(const std::string& why);
    void take(const wire::GuardStatus& status);
    void take(const wire::DefinitionChunkRequest& request);
    void take(const wire::VmLookupResult& found);
    void take(const wire::Preflight& preflight);
    void take(const wire::DefinitionProposal& proposal) { callbacks_.on_proposal(proposal); }
    void send_lease();
    bool may_send(const wire::LeaseUpdate& lease);

    Journal& journal_;
    guests::ThisBoot here_;
    Callbacks callbacks_;
    guests::DefinitionDigests digests_;
    std::map<VmUuid, std::uint64_t> overridden_;  ///< the epochs in which a veto is overridden
    guests::VmLookup vm_lookup_;
    Instant heard_at_{};
    std::optional<wire::GuardStatus> status_;
    std::optional<wire::Preflight> preflight_;
    Instant preflight_heard_{};
    std::optional<std::string> untrusted_reason_;  ///< why the guard is not trusted, as logged last
    Instant silent_until_;                         ///< see may_send()
    Instant paused_until_{};                       ///< see send_soon()
    BootTimer timer_;
    GuardSocket socket_;
};

}  // namespace inquest::daemon
