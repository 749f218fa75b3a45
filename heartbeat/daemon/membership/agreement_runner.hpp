// Runs the replicated ledger on the event loop: it steps Agreement and carries out its actions.
//
//     BusEndpoint ── message ──┐                       ┌──> BusEndpoint, LedgerDisk
//     LedgerDisk ── durable ───┼──> Agreement::step ───┼──> FenceRunner, VmExchange, Admission
//     timer, requests ─────────┘                       └──> Callbacks
//
// The caller must call begin() once, and tick() once a second. No call blocks: the store answers
// from its own thread, and the bus drops what it cannot send. on_ledger_update runs before an entry
// is acknowledged, so the lease reflects the entry before any peer can count on that.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/self_reports.hpp"
#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time_histogram.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/admission.hpp"
#include "heartbeat/daemon/membership/bus_endpoint.hpp"
#include "heartbeat/daemon/membership/fence_runner.hpp"
#include "heartbeat/daemon/membership/health_reports.hpp"
#include "heartbeat/daemon/membership/key_requests.hpp"
#include "heartbeat/daemon/membership/ledger_disk.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/daemon/membership/version_exchange.hpp"
#include "heartbeat/daemon/membership/vm_exchange.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

enum class StateChange : std::uint8_t {
    any,
    vm_start,  ///< a VM that runs nowhere has got an owner; a failover may commit hundreds of these
};

class AgreementRunner final : private LedgerPort {
 public:
    struct Callbacks {
        /// The committed state has changed. Also called once at the start, if there is a state.
        std::function<void(const ClusterState&, StateChange)> on_state;
        std::function<void()> on_caught_up;  ///< once, when the restored log is applied
        /// The core's view of the ledger has changed. Called before any action of that step.
        std::function<void(const LedgerView&)> on_ledger_update;
        std::function<void(const Transition&)> report;
        /// The cluster has accepted this node's invitation.
        std::function<void()> on_joined;
        /// The cluster has removed this node; with the message for the administrator.
        std::function<void(const std::string&)> on_removed;
        /// The process must exit; with the reason.
        std::function<void(const std::string&)> on_fatal_error;
        /// A peer's guard has a question or an answer for this node's guard.
        std::function<void()> on_disk_report;
        /// This node's state disk takes writes again.
        std::function<void()> on_disk_recovered;
    };
    struct Parts {
        boost::asio::io_context& io;
        Identity identity;
        const config::HostConfig& here;  ///< names the first peers
        const wire::Keyring& keyring;
        agreement::Agreement agreement;
        store::Database database;
        std::optional<Error> write_error;  ///< `database` is a copy; this node never votes
        std::optional<wire::Secret> secret;
        std::filesystem::path fenced;  ///< the socket of inquest-fenced
        Journal& journal;
        Callbacks callbacks;
        std::function<bool()> has_lease;
    };

    /// Starts the bus and the store's thread; takes about 0.3 s. Throws Failure.
    explicit AgreementRunner(Parts parts);
    /// Makes the queued writes durable; takes about a second.
    ~AgreementRunner() override;
    AgreementRunner(const AgreementRunner&) = delete;
    AgreementRunner& operator=(const AgreementRunner&) = delete;

    /// `own_name` is this node's.
    void begin(const std::string& own_name);
    /// `of_run_record` is what the writes of the run record show of the state disk.
    void tick(DiskEvidence of_run_record);

    // Inputs. The parts' headers have the contracts.

    using LedgerPort::ask;
    void reconfigure(const config::HostConfig& config, const wire::Keyring& keyring) {
        bus_.reconfigure(config, keyring);
    }
    void add_unknown_peer(MemberId sender, const bus::Lane& lane) {
        bus_.add_unknown_peer(sender, lane, agreement_);
    }
    void take(const Proposals& proposals) { step(proposals); }
    void announce(const placement::HypervisorStatus& report) { step(report); }
    void take(agreement::PanicAnnounced panic) { step(panic); }
    void update_from(const Reachability& reachability) {
        if (reachability == agreement_.reachability()) return;
        step(reachability);
        fence_.storage().step();
    }
    void set_self_fencing(const std::optional<Watchdog>& watchdog, RunningVms guests);
    void set_enforcement(bool enforces_lease, bool may_have_watchdog) {
        admission_.set_enforcement(enforces_lease, may_have_watchdog);
    }
    void take(GuardReports guard);
    void propose(const wire::DefinitionProposal& proposal) { vms_.propose(proposal); }
    KeyRequests& key_requests() { return key_requests_; }
    void retry_probes() { fence_.retry_probes(); }
    void notify(const std::string& program, std::vector<FenceOption> environment) {
        fence_.notify(program, std::move(environment));
    }
    /// The peers' messages about the VMs' history wait here for the event log's thread.
    using HistoryInbox = std::vector<std::pair<MemberId, std::string>>;
    HistoryInbox take_history() { return std::exchange(history_inbox_, {}); }
    void send_history(MemberId to, const std::string& text);
    void send_health_report(const std::string& text) {
        for (const wire::Bytes& body : wire::encode_health_report(text))
            broadcast(bus::Kind::sight, body);
    }

    // Queries.

    const agreement::Agreement& agreement() const override { return agreement_; }
    agreement::OwnStatus own_status() const { return admission_.own_status(); }
    EntryRefusal refused_invitation() const { return admission_.refused_invitation(); }
    /// Why this node does not take full part in the ledger.
    std::optional<std::string> error() const;
    std::vector<bus::LinkState> links() const { return bus_.links(); }
    bus::Counters counters() const { return bus_.counters(); }
    Instant bus_refused_at() const { return bus_.refused_at(); }
    wire::StateDiskReport disk_of(MemberId member) const { return disk_.disk_of(member); }
    Duration disk_pending_for(Instant now) const { return disk_.pending_for(now); }
    const TimeHistogram& write_times() const { return disk_.write_times(); }
    /// The results of this node's own probes of fence devices.
    const std::vector<fencing::Fenceability>& fenceability() const { return fence_.probes().all(); }
    /// The results that the other members have reported.
    const fencing::FenceView& fence_view() const { return fence_.view(); }
    const fencing::PowerHistory& power_history() const { return fence_.power_history(); }
    const fencing::Unfencing& storage_access() const { return fence_.storage().own_access(); }
    const guests::VmView& vm_view() const { return vms_.view(); }
    const HealthReports& health_reports() const { return health_reports_; }
    bool may_adopt() const { return vms_.may_adopt(); }
    /// The highest number of a VM failure that has been handled.
    void acknowledge_failures(wire::DesiredState& desired) const {
        vms_.reports().acknowledge_failures(desired);
    }
    std::string version_of(MemberId member, Instant now) const {
        return versions_.version_of(member, now);
    }

 private:
    const Identity& identity() const override { return identity_; }
    const std::string& name() const override { return name_; }
    void step(const agreement::Event& event) override;
    void submit(RequestId request, ClusterEntry::Body body, Duration time) override;
    void send(MemberId to, bus::Kind kind, const wire::Bytes& body) override {
        bus_.send(to, kind, body);
    }
    void report(const Transition& event) override { callbacks_.report(event); }

    void wake();
    void receive(const bus::Message& message);
    void update_core();
    void carry_out();
    void arm_timer();
    void state_changed(StateChange change = StateChange::any);
    fencing::Context storage_context() const;

    void carry(ledger::Persist& persist);
    void carry(const agreement::SendMessage& message);
    void carry(const agreement::Applied& applied);
    void carry(const agreement::StateReplaced&) { state_changed(); }
    void carry(const agreement::KeysChanged&) { state_changed(); }
    void carry(const agreement::Answered& answered);
    void carry(const agreement::CoordinatorChanged& changed);
    void carry(const agreement::Dismissed&);
    void carry(const agreement::Diverged& diverged);
    void carry(const agreement::Unreadable& unreadable);
    void carry(const agreement::Outdated& outdated);
    void carry(const agreement::FenceRequest& request) { fence_.run(request); }
    void carry(const agreement::PowerQuery& query) { fence_.run(query); }
    void carry(const agreement::DropFence& drop) { fence_.cancel(drop.id); }

    Identity identity_;
    std::string name_;
    Callbacks callbacks_;
    std::function<bool()> has_lease_;
    agreement::Agreement agreement_;
    agreement::Actions actions_;
    MemberId coordinator_;      ///< as reported last
    LedgerView ledger_update_;  ///< as passed to the core last
    bool was_caught_up_ = false;
    HistoryInbox history_inbox_;
    BusEndpoint bus_;
    LedgerDisk disk_;
    BootTimer timer_;
    Admission admission_;
    KeyRequests key_requests_{*this};
    VmExchange vms_;
    VersionExchange versions_;
    HealthReports health_reports_;
    FenceRunner fence_;
};

}  // namespace inquest::daemon
