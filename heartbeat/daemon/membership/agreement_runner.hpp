// The part of the deciding thread that agrees with the other members: Agreement between the bus and
// the store.
//
//     bus ──> Heard ──┐                    ┌──> bus
//     store ─> Persisted ─> Agreement::step ──> store's thread
//     timer ──> Wake ─┘                    └──> what was agreed: to whoever follows it
//
// It never waits: the store answers from its own thread through the loop, and the bus loses what it
// cannot send. Messages are seldom, so unlike beats each wakes the thread.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/bus_peers.hpp"
#include "heartbeat/agreement/introduction.hpp"
#include "heartbeat/base/time_histogram.hpp"
#include "heartbeat/bus/knet.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/actors/fencing.hpp"
#include "heartbeat/daemon/actors/storage_devices.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/log_limit.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/state_disks.hpp"
#include "heartbeat/fencing/fence_view.hpp"
#include "heartbeat/fencing/probes.hpp"
#include "heartbeat/guests/vm_reports.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/store/ledger_writer.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

/// Who wants to know what was agreed.
struct Followers {
    /// The state has changed; also once at the start, where there is one.
    std::function<void(const ClusterState&)> followed;
    /// What the core is told of the ledger has changed; before anything else comes of it.
    std::function<void(const LedgerTold&)> ledger_told;
    /// For log and events.
    std::function<void(const Transition&)> report;
    /// The invitation was accepted: nothing is to be begun any more.
    std::function<void()> joined;
    /// The others have removed this node.
    std::function<void(const std::string&)> removed;
    /// The process must end, and this says why.
    std::function<void(const std::string&)> failed;
    /// Another node's guard has a question or an answer for this node's.
    std::function<void()> disk_news;
    /// This node's state disk takes writes again.
    std::function<void()> disk_recovered;
};

/// The newest reports of this node's guard.
struct GuardReports {
    std::optional<wire::GuardStatus> presence;  ///< nothing: there is no guard
    const wire::Fitness* fitness = nullptr;
    std::uint8_t guard_level = 0;
    bool is_leased = false;  ///< guests may run here
};

class AgreementRunner final : private bus::Sink {
 public:
    struct Parts {
        boost::asio::io_context& io;
        Identity identity;
        const config::HostConfig& here;  ///< whom to reach at first
        const wire::Keyring& keyring;
        agreement::Agreement agreement;
        store::Database database;
        std::string write_error;  ///< not empty: `database` is a copy, and this node never votes
        std::optional<wire::Secret> secret;
        std::filesystem::path fenced;  ///< the socket of inquest-fenced
        Journal& journal;
        Followers followers;
        std::function<bool()> leased;  ///< do the others grant this boot a lease?
    };

    /// Starts the bus and the store's thread; takes about 0.3 s. Throws Failure.
    explicit AgreementRunner(Parts parts);
    /// Makes durable what was asked for; takes about a second.
    ~AgreementRunner() override;
    AgreementRunner(const AgreementRunner&) = delete;
    AgreementRunner& operator=(const AgreementRunner&) = delete;

    /// From now on the loop calls it. `name` is this node's.
    void begin(const std::string& name);

    /// Whom the bus reaches and with which keys, from now on.
    void follow(const config::HostConfig& config, const wire::Keyring& keyring);

    /// Somebody beats on this lane who is no member as far as this node knows. The first address
    /// counts as long as it does: whoever plays old beats again must not turn messages away.
    void meet(MemberId stranger, const bus::Lane& lane);

    /// Call it once a second, with what the run record's writes show of the state disk.
    void tend(DiskEvidence of_run_record);
    /// This node's state disk, or another member's as that has reported it.
    wire::StateDiskReport disk_of(MemberId member) const;

    /// Please agree on this within the time; `handling` of the result tells how far it is.
    RequestId ask(ClusterEntry::Body body, Duration time);

    /// What this node's core would have decided, from what it knows now.
    void move(const Proposals& proposals) { step(proposals); }
    void follow(const Contacts& contacts) {
        if (contacts != agreement_.contacts()) step(contacts);
    }

    /// What this node says of itself, as soon as the others can hear it.
    void show(const std::optional<Watchdog>& watchdog, RunningVms guests) {
        watchdog_ = watchdog;
        guests_ = guests;
        storage_.step();
    }
    void show_enforcement(bool enforces_lease, bool may_have_watchdog) {
        enforces_lease_ = enforces_lease;
        may_have_watchdog_ = may_have_watchdog;
    }
    agreement::Oneself oneself() const;
    /// A request that would make this node the owner of a running VM may still commit.
    bool may_adopt() const;
    /// No guarded VM may start here: fence devices may keep this node from the disks.
    bool awaits_storage() const { return storage_.own_access().holds_starts(); }

    void take(GuardReports guard);
    void propose(const wire::DefinitionProposal& proposal);
    /// The highest number of a guest's failure that is dealt with.
    std::uint32_t failures_acked() const { return reports_.failures_acked(); }

    /// Somebody is told of an alert.
    void notify(const std::string& program, std::vector<FenceOption> environment) {
        fencing_.notify(program, std::move(environment));
    }

    const agreement::Agreement& agreement() const { return agreement_; }
    std::vector<bus::LinkState> links() const { return bus_->links(); }
    /// Whether each fence device that this node may ask would do its work.
    const std::vector<fencing::Fenceability>& fenceability() const { return probes_.all(); }
    /// And what the other members have told of theirs.
    const fencing::FenceView& fence_view() const { return view_; }
    /// How the guarded VMs fare, as every member tells it.
    const guests::VmView& vm_view() const { return vm_view_; }
    /// The version that a member has reported lately; empty: none.
    std::string version_of(MemberId member, Instant now) const;
    bus::Counters counters() const { return bus_->counters(); }
    /// For how long the disk of the ledger has not answered; zero: it owes nothing.
    Duration disk_owes(Instant now) const {
        return written_ == asked_ ? Duration::zero() : now - owed_since_;
    }
    /// How long it took to make entries safe, since the start.
    const TimeHistogram& write_times() const { return write_times_; }
    /// What is wrong with this node's part, for a person; empty: nothing.
    std::string trouble() const;
    /// Why the cluster has not accepted this node's invitation; none: it has, or was not asked.
    EntryRefusal refused_invitation() const { return refused_invitation_; }

 private:
    void heard(const bus::Message& message) override;
    void said(const bus::LogLine& line) override;
    void links_changed() override {}

    void wait_for_bus();
    void wake();
    void step(const agreement::Event& event);
    void tell_core();
    void carry_out();
    void arm();

    void carry(ledger::Persist& persist);
    void carry(const agreement::SendMessage& message);
    void carry(const agreement::Applied& applied);
    void carry(const agreement::StateReplaced&);
    void carry(const agreement::KeysChanged&);
    void carry(const agreement::Answered& answered);
    void wait_for_former_machine(bool waits);
    void tell_cut(const fencing::CutAlert& alert);
    void carry(const agreement::CoordinatorChanged& changed);
    void carry(const agreement::Dismissed&);
    void carry(const agreement::Diverged& diverged);
    void carry(const agreement::Unreadable& unreadable);
    void carry(const agreement::Outdated& outdated);
    void carry(const agreement::FenceRequest& order);
    void carry(const agreement::PowerQuery& query);
    void carry(const agreement::DropFence& drop) { fencing_.drop(drop.id); }

    void know(const config::HostConfig& config);
    void reach_bus_peers();
    void show_oneself();
    void tell_fence();
    void followed();
    void run_probes();
    void pass_on(const fencing::Fenceability& seen);
    void tell_version();
    void take_sight(const bus::Message& message);
    void judge_fencing(MemberId only = nobody);
    fencing::Context storage_context() const;
    void ask(RequestId request, ClusterEntry::Body body, Duration time);
    void ask_and_note(std::optional<RequestId>& open, ClusterEntry::Body body, Duration time);
    void tell_vms(const wire::DiskReport& news);
    void take_vms(const bus::Message& message);
    void take_answer(const store::Answer& answer);
    void judge_disk();
    void send_disk_report();
    void take_disk_report(const bus::Message& message);
    void tell_disk(MemberId member, wire::StateDisk before);
    void report_missing_guard();
    std::string name_of(MemberId member) const;
    Transition transition(Transition::Kind kind) const;

    boost::asio::io_context& io_;
    Identity identity_;
    Journal& journal_;
    Followers followers_;
    std::optional<wire::Secret> secret_;
    agreement::Agreement agreement_;
    agreement::Actions actions_;
    std::unique_ptr<bus::KnetBus> bus_;
    std::vector<bus::Peer> peers_;  ///< of the bus, those who are leaving or were met last
    agreement::BusPeers bus_peers_;
    std::unique_ptr<store::LedgerWriter> writer_;
    boost::asio::posix::stream_descriptor bus_ready_;
    BootTimer timer_;
    std::string name_;
    std::optional<Watchdog> watchdog_;
    RunningVms guests_ = RunningVms::unknown;
    bool enforces_lease_ = true;
    bool may_have_watchdog_ = false;
    std::optional<RequestId> showing_;        ///< the request by which this node joins
    std::optional<RequestId> counting_;       ///< the request that tells of its boot
    std::optional<RequestId> telling_fence_;  ///< the request that tells of a fence device
    std::vector<RequestId> adoptions_;        ///< requests to guard a VM that runs here
    LogLimit bus_log_;
    Fencing fencing_;
    fencing::Probes probes_;
    fencing::FenceView view_;
    guests::VmReports reports_;
    guests::VmView vm_view_;
    std::map<MemberId, std::pair<std::string, Instant>> versions_;
    std::optional<Instant> quick_pings_until_;
    Instant version_due_;
    std::size_t version_turn_ = 0;
    MemberId coordinator_;                       ///< as told last
    LedgerTold ledger_told_;                     ///< as told last
    store::Space space_ = store::Space::enough;  ///< as told last
    std::string ledger_error_;                   ///< of a write that has not succeeded since
    DiskEvidence run_record_;
    OwnDisk own_disk_;
    PeerDisks peer_disks_;
    Instant guard_heard_at_{};
    std::string trouble_;
    std::string not_accepted_;   ///< why this boot is not, so far
    Instant count_again_{};      ///< it is told again then
    std::uint64_t asked_ = 0;    ///< the number of what the disk was asked for last
    std::uint64_t written_ = 0;  ///< and of what it has last said to be safe
    Instant owed_since_{};       ///< the oldest of what it owes, or its last answer
    TimeHistogram write_times_;
    EntryRefusal refused_invitation_ = EntryRefusal::none;
    std::function<bool()> leased_;
    StorageDevices storage_;
};

/// Agreement over this ledger, with the timings that go with the beats', and the keys that stand in
/// this node's file. Throws Failure.
agreement::Agreement open_agreement(const Identity& identity, const Timing& timing,
                                    std::vector<AgreedKey> keys, ledger::Restored restored);

/// The IP paths that this node and each other one share, for the bus.
std::vector<bus::Peer> peers_of(const config::HostConfig& config);

}  // namespace inquest::daemon
