// This node's belonging to a cluster: to one whose members are in its files, or to one that agrees
// on them in a ledger; or no more.
//
// It stands between the deciding thread and the ledger: what was agreed becomes the configuration
// that the node runs with and the files that a start begins with, and what `inquest` asks of the
// cluster becomes a request to all.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/followed_files.hpp"
#include "heartbeat/daemon/membership/ledger_replies.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <boost/asio/io_context.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

/// What a start finds, before the loop begins.
struct MembershipStart {
    LedgerStart start;
    std::optional<agreement::Agreement> agreement;  ///< where there is a ledger
    HostFiles files;                                ///< as agreed, where anything was
    bool file_differs = false;                      ///< cluster.toml says otherwise
};

/// Opens the ledger where there is one, and turns what was agreed into what the node runs with.
/// `scratch` is empty, or a folder for a copy of a ledger that cannot be written. Throws Failure.
MembershipStart gather(const Identity& identity, const std::filesystem::path& etc,
                       const std::filesystem::path& state, HostFiles files,
                       const std::filesystem::path& scratch);

class Membership {
 public:
    /// What the deciding thread does on its word.
    struct Callbacks {
        std::function<void(HostFiles)> follow;
        std::function<void(const LedgerTold&)> ledger_told;
        std::function<void(const Transition&)> report;
        std::function<void()> fall_silent;  ///< removed: it beats no more
        std::function<void()> end;          ///< the process must end, with an error
        std::function<const config::HostConfig&()> config;
        std::function<void()> agreed;  ///< the agreed state has changed, whatever of it
        /// What a VM of this node's hypervisor would be guarded with; nullptr where it is not
        /// known.
        std::function<const wire::CandidateFound*(const std::string&)> domain;
    };
    struct Parts {
        boost::asio::io_context& io;
        Identity identity;
        std::filesystem::path etc;
        std::filesystem::path state;
        std::filesystem::path fenced;  ///< the socket of inquest-fenced
        LedgerStart start;
        std::optional<agreement::Agreement> agreement;
        const config::HostConfig& config;
        const wire::Keyring& keyring;
        bool file_differs = false;
        Journal& journal;
        Callbacks callbacks;
        std::function<bool()> leased;  ///< do the others grant this boot a lease?
    };

    /// Starts the bus where there is a ledger. Throws Failure.
    explicit Membership(Parts parts);

    /// From now on the loop calls it.
    void begin(const std::string& name);
    /// Files may not be followed where the ledger says who the members are.
    bool follows_ledger() const { return runner_ != nullptr; }
    bool removed() const { return mode_ == LedgerStart::Mode::removed; }
    /// A member whose beats were refused because it was removed, and the entry that did it; nothing
    /// where this node knows of no such member.
    std::optional<std::uint64_t> removed_at(MemberId member) const;
    /// Somebody beats from this address who is no member as far as this node knows.
    void meet(MemberId stranger, PathId path, const std::string& address);
    /// What this node's core would have the members decide.
    void move(const Proposals& proposals);
    void follow(const Contacts& contacts);
    /// What this node has to say of itself: its watchdog, once it is open, and its guests.
    void show(const std::optional<Watchdog>& watchdog, RunningVms guests);
    void show_enforcement(bool enforces_lease, bool may_have_watchdog);
    /// Call it once a second, with what the run record's writes show of the state disk.
    void tend(DiskEvidence of_run_record) {
        if (runner_ && !removed()) runner_->tend(std::move(of_run_record));
    }
    /// Another member says that this one was removed.
    void dismissed(MemberId by, std::uint64_t index);

    /// Does a disk say of this very boot what the ledger here has not come to? Where it has, it
    /// knows better: also that the condemnation stands no more.
    bool is_news(const wire::PoisonPill& warning) const;

    const AgreementRunner* runner() const { return runner_.get(); }
    /// What this node's guard says; nothing: there is none. `leased`: guests may run here.
    void take(GuardReports reports) {
        if (runner_ && !removed()) runner_->take(std::move(reports));
    }
    void propose(const wire::DefinitionProposal& proposal) {
        if (runner_ && !removed()) runner_->propose(proposal);
    }
    /// Has inquest-fenced run a program that is told of an alert, where there is a ledger: without
    /// one there are no fence devices, and nobody need run it.
    void notify(const std::string& program, std::vector<FenceOption> environment) {
        if (runner_) runner_->notify(program, std::move(environment));
    }
    /// Why this node takes no part, for a person; empty where it does.
    const std::string& word() const { return word_; }
    /// The answer to one of the ledger's verbs.
    Reply reply(const wire::Request& request, const Node& node);

 private:
    void followed(const ClusterState& state);
    void write_files_again();
    void be_removed(const std::string& word);
    std::string ask(const wire::Request& request);
    std::string recover(const wire::RecoveryOrder& order, const LedgerContext& known);
    void tell_recovery();
    LedgerContext context(const Node& node) const;

    boost::asio::io_context& io_;
    Identity identity_;
    std::filesystem::path state_;
    LedgerStart::Mode mode_;
    std::string word_;
    Journal& journal_;
    Callbacks callbacks_;
    FollowedFiles files_;
    std::unique_ptr<AgreementRunner> runner_;
    std::string name_;
    bool file_differs_ = false;
    std::string recovery_;  ///< to be told when the loop begins
    bool generation_began_ = false;
    Instant since_{};              ///< when the loop began
    std::vector<AgreedKey> keys_;  ///< as followed last
};

}  // namespace inquest::daemon
