// inquestd's end of the line to inquest-guardd: what shall be goes down, again and again; what is
// comes up. The guard acts by itself, and knows when this node's lease ends; nothing here waits for
// it.
//
//   what is agreed, this boot, its lease ──> DesiredState ──> guard
//   guard ──> GuardStatus ──> the watchdog, and the others (vm_reports.hpp)
#pragma once

#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/daemon/actors/guard_socket.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/guests/candidate_inquiry.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <boost/asio/io_context.hpp>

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
        /// What is agreed; nullptr where there is no ledger, or it is behind what it has known.
        std::function<const ClusterState*()> agreed;
        /// This node's right to run guests; zero where it has none, or does not enforce.
        std::function<wire::LeaseUpdate()> lease;
        /// The lease alone: it keeps running VMs alive while no DesiredState can be sent.
        std::function<wire::LeaseUpdate()> bare_lease;
        /// The highest number of a failure that is dealt with.
        std::function<std::uint32_t()> failures_acked;
        /// The guard says what is; nothing: it has gone. Result: why it is not relied on, and told
        /// nothing; empty: it is.
        std::function<std::string(const std::optional<wire::GuardStatus>&)> said;
        /// newest_fitness() has changed.
        std::function<void()> examined;
        /// The members' reports, which tell a move whether its target is ready.
        std::function<placement::Hosts()> hosts;
        std::function<void(const wire::DefinitionProposal&)> proposed;
        /// The questions and answers of the other nodes' guards.
        std::function<wire::DiskReport()> heard;
        std::function<bool()> vote_needed;
    };

    /// Throws Failure where the socket cannot be made. `lease_length` is that of the longest lease
    /// that a run of inquestd before this one may have told the guard of.
    GuardClient(boost::asio::io_context& io, std::filesystem::path socket, Journal& journal,
                guests::ThisBoot here, Duration lease_length, Callbacks callbacks);

    /// What is agreed has changed: the guard learns of it at once.
    void agreed() { send_desired_state(); }
    /// Everything that the guard has said so far: before a watchdog is fed by it.
    void hear() { socket_.hear(); }

    /// What a VM of this node's hypervisor would be guarded with; nullptr while the guard is asked.
    const wire::CandidateFound* find(const std::string& name);
    /// The same as it was told last.
    const wire::CandidateFound* found(const std::string& name) const {
        return inquiry_.known(name);
    }
    /// A person has seen that this VM runs nowhere else: no sign of life keeps this ownership of it
    /// from being started.
    void override_veto(const VmUuid& uuid, std::uint64_t epoch) { overridden_[uuid] = epoch; }
    bool has_guard() const { return socket_.has_guard(); }
    std::uint8_t guard_level() const { return socket_.level(); }
    /// For how long it has not said anything, though it does so each second; zero: there is none.
    Duration owes(Instant now) const {
        return has_guard() ? std::max(now - heard_at_, Duration::zero()) : Duration::zero();
    }
    const std::optional<wire::GuardStatus>& presence() const { return presence_; }
    /// What would hinder or harm VMs here; nullptr where the hypervisor has not said it lately.
    const wire::Fitness* fitness() const;
    /// The same of any age; nullptr: this guard has sent none.
    const wire::Fitness* newest_fitness() const { return fitness_ ? &*fitness_ : nullptr; }

 private:
    void came();
    void heard(const wire::GuardReport& report);
    void left(const std::string& why);
    void take(const wire::GuardStatus& presence);
    void take(const wire::PieceRequest& wanted);
    void take(const wire::CandidateFound& found);
    void take(const wire::Fitness& fitness);
    void take(const wire::DefinitionProposal& proposal) { callbacks_.proposed(proposal); }
    void send_desired_state();
    void send_lease();
    bool may_send(const wire::LeaseUpdate& lease);

    Journal& journal_;
    guests::ThisBoot here_;
    Callbacks callbacks_;
    guests::DefinitionDigests digests_;
    std::map<VmUuid, std::uint64_t> overridden_;  ///< the epochs for which a veto is void
    guests::CandidateInquiry inquiry_;
    Instant heard_at_{};                         ///< by the guard that is there
    std::optional<wire::GuardStatus> presence_;  ///< of a guard that is relied on
    std::optional<wire::Fitness> fitness_;
    Instant fitness_heard_{};
    std::string doubt_;     ///< why it is not relied on, as told last
    Instant silent_until_;  ///< unless a lease is held before
    BootTimer timer_;
    GuardSocket socket_;
};

}  // namespace inquest::daemon
