// This node's membership in its cluster. The members come from cluster.toml alone or from the
// ledger; or the node has lost its ledger, or was removed.
//
// It is the event loop's only way to the ledger. It turns each committed change into the running
// configuration and into the files for the next start. The caller must call begin() once, and
// tick() once a second. Inputs that need a ledger are ignored if there is none.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/followed_files.hpp"
#include "heartbeat/daemon/membership/ledger_replies.hpp"
#include "heartbeat/daemon/membership/ledger_requests.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

class Membership {
 public:
    struct Callbacks {
        std::function<void(HostFiles)> reconfigure;
        std::function<void(const LedgerView&)> on_ledger_update;
        std::function<void(const Transition&)> report;
        std::function<void()> stop_heartbeats;  ///< this node was removed
        std::function<void()> fail;             ///< the process must exit with an error
        std::function<const config::HostConfig&()> config;
        std::function<void()> update_guard;       ///< the guard's desired state may have changed
        std::function<void()> update_guard_soon;  ///< the same for a change that may wait
        LedgerRequests::FindDomain domain;
    };
    struct Parts {
        boost::asio::io_context& io;
        Identity identity;
        std::filesystem::path etc;
        std::filesystem::path state;
        std::filesystem::path run;
        std::filesystem::path fenced;  ///< the socket of inquest-fenced
        LedgerStart start;
        std::optional<agreement::Agreement> agreement;
        const config::HostConfig& config;
        const wire::Keyring& keyring;
        bool file_differs = false;
        Journal& journal;
        Callbacks callbacks;
        std::function<bool()> has_lease;
    };

    /// Starts the bus if there is a ledger. Throws Failure.
    explicit Membership(Parts parts);

    /// Callbacks run from now on. `name` is this node's.
    void begin(const std::string& name);
    /// `of_run_record` is what the writes of the run record show of the state disk.
    void tick(DiskEvidence of_run_record) {
        if (runner_ && !removed()) runner_->tick(std::move(of_run_record));
    }

    /// Passes on what the core proposes to the cluster.
    void submit(const Proposals& proposals);
    void update_from(const Reachability& reachability);
    /// This node's watchdog, once it is open, and whether VMs run here.
    void set_self_fencing(const std::optional<Watchdog>& watchdog, RunningVms guests);
    void set_enforcement(bool enforces_lease, bool may_have_watchdog);
    void take(GuardReports reports) {
        if (runner_ && !removed()) runner_->take(std::move(reports));
    }
    void announce(const placement::HypervisorStatus& report) {
        if (runner_ && !removed()) runner_->announce(report);
    }
    void take(agreement::PanicAnnounced panic) {
        if (runner_ && !removed()) runner_->take(panic);
    }
    void propose(const wire::DefinitionProposal& proposal) {
        if (runner_ && !removed()) runner_->propose(proposal);
    }
    /// As in KeyRequests.
    wire::Bytes answer_key_request(std::span<const std::byte> datagram, PathId path, Instant now) {
        if (!runner_ || removed()) return {};
        return runner_->key_requests().answer(datagram, path, now);
    }
    void submit_token_use() {
        if (runner_ && !removed()) runner_->key_requests().submit_next();
    }
    /// A node that is no known member sends valid heartbeats from this address.
    void add_unknown_peer(MemberId sender, PathId path, const std::string& address);
    /// Member `by` reports that entry `index` has removed this node.
    void take_removal_notice(MemberId by, std::uint64_t index);
    /// Has inquest-fenced run the alert program. A cluster without a ledger has no fence devices,
    /// and need not run inquest-fenced.
    void notify(const std::string& program, std::vector<FenceOption> environment) {
        if (runner_) runner_->notify(program, std::move(environment));
    }
    void send_health_report(const std::string& text) {
        if (runner_ && !removed()) runner_->send_health_report(text);
    }
    /// The nodes exchange the VMs' history over the bus, beside the ledger.
    void send_history(MemberId to, const std::string& text) {
        if (runner_ && !removed()) runner_->send_history(to, text);
    }
    AgreementRunner::HistoryInbox take_history() {
        return runner_ ? runner_->take_history() : AgreementRunner::HistoryInbox();
    }
    /// Answers a control request about the ledger.
    Reply reply(const wire::Request& request, const Node& node);

    /// If true, the ledger defines the configuration, and a reload of the files is refused.
    bool follows_ledger() const { return runner_ != nullptr; }
    bool removed() const { return mode_ == LedgerStart::Mode::removed; }
    /// Why this node has no ledger or was removed; nothing otherwise.
    std::optional<std::string> exclusion() const {
        return reason_.empty() ? std::nullopt : std::optional(reason_);
    }
    /// Null without a ledger.
    const AgreementRunner* runner() const { return runner_.get(); }
    /// This node in the committed state; null if it is not in it, or there is no ledger.
    const AgreedMember* own_member() const;
    /// The entry that removed this member; nothing if it was not removed.
    std::optional<std::uint64_t> removed_at(MemberId member) const;
    /// True if the pill condemns this boot by an entry that the local ledger has not applied.
    /// Otherwise the ledger knows better, for example that the node has been acquitted since.
    bool is_ahead_of_ledger(const wire::PoisonPill& pill) const;

 private:
    void follow_state(const ClusterState& state, StateChange change = StateChange::any);
    void verify_files();
    void list_guarded(const ClusterState& state);
    void write_files_again();
    void report_file_problem(const std::string& problem);
    void retry_failed_writes();
    void become_removed(const std::string& why);
    void report_recovery();
    LedgerContext context(const Node& node) const;

    Identity identity_;
    std::filesystem::path state_;
    LedgerStart::Mode mode_;
    std::string reason_;  ///< of the modes `ledger_lost` and `removed`
    Journal& journal_;
    Callbacks callbacks_;
    BootTimer retry_timer_;
    std::set<std::string> file_problems_;  ///< logged since all writes last succeeded
    FollowedFiles files_;
    LedgerRequests requests_;
    std::unique_ptr<AgreementRunner> runner_;
    std::string name_;
    bool file_differs_ = false;
    std::string recovery_;  ///< the outcome of a recovery at this start, which begin() reports
    bool generation_began_ = false;
    Instant since_{};              ///< when begin() was called
    std::vector<AgreedKey> keys_;  ///< those in use
};

}  // namespace inquest::daemon
