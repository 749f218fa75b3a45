// One member's part in what the cluster agrees on: the ledger, the state that its entries make, and
// the requests that wait for them, as one state machine.
//
// The ledger orders entries and knows nothing of them; the core knows what they mean and nothing of
// order. This joins the two, and does what the coordinator (whoever leads the ledger) owes to all:
// it carries out other members' requests, gives votes to those who should have them, and lets a new
// key take over when everybody understands it. The daemon and the simulator run it alike:
//
//     wait until next_deadline(), or until a message, a write or a request is there
//     step(now, Heard{...}) for each message, then step(now, Wake{...}), carry out the actions
//
// Pure: no clock, socket, file or randomness of its own. The actions come in order; a Persist
// stands before everything that its step has to say (ledger/action.hpp).
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/agreement/holds.hpp"
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/agreement/power_witness.hpp"
#include "heartbeat/agreement/request.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/node/ledger_told.hpp"
#include "heartbeat/core/node/proposal.hpp"
#include "heartbeat/ledger/ledger.hpp"
#include "heartbeat/placement/plans.hpp"

#include <tl/expected.hpp>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace inquest::agreement {

// ---- What comes in ------------------------------------------------------------------------------

/// An authenticated message arrived. Any bytes are answered.
struct Heard {
    MemberId from;
    Channel channel;
    std::span<const std::byte> body;
};

/// The deadline has come, and every socket has been drained. The only event that judges time.
struct Wake {
    std::int64_t wall_seconds = 0;  ///< since 1970, for entries that a coordinator makes
};

/// Please agree on this; `entry.request` names it. It is tried again until it is handled, or until
/// the deadline; then it may still be handled later, and once. Asked again, it is answered again.
struct Ask {
    ClusterEntry entry;
    Instant deadline;
};

/// Does the disk take writes? While it does not, this node neither follows nor leads, and asks for
/// no write. It goes on granting leases.
struct SpaceTold {
    enum class Space : std::uint8_t { enough, low, failing };
    Space space = Space::enough;
};

/// A Proposals is what this node's core would have decided, as of now: a coordinator puts it into
/// the log, everybody else leaves it to the coordinator's own core. A HypervisorSeen is told on
/// every change and each second: what is older than report_age_max counts as none, and nobody is
/// given a VM.
using Event = std::variant<Heard, Wake, ledger::Persisted, Ask, SpaceTold, Proposals, FenceResult,
                           placement::HypervisorSeen, Contacts, PowerResult, DeviceProbe>;

// ---- What goes out ------------------------------------------------------------------------------

/// May be lost, delayed, repeated, reordered.
struct SendMessage {
    MemberId to;
    Channel channel;
    wire::Bytes body;
};

/// An entry had its turn; the state is as it makes it. Whoever keeps keys elsewhere makes them
/// durable before the actions that follow: among them is the report that this node has them.
struct Applied {
    std::uint64_t index = 0;
    ClusterEntry entry;
    EntryRefusal outcome = EntryRefusal::none;
    std::string sentence;  ///< for people
};

/// The state was replaced by a coordinator's snapshot: what led to it was not told here.
struct StateReplaced {};

/// keys() says something else, though nothing was applied: entries that were in this node's log at
/// its start have gone, and were never agreed on.
struct KeysChanged {};

struct Answered {
    RequestId request;
    Handling handling;
};

struct CoordinatorChanged {
    MemberId coordinator;  ///< nobody: there is none, or none is known
    std::uint64_t term = 0;
};

/// A committed change has removed this node from the cluster, and nobody needs its vote any more.
/// Told once.
struct Dismissed {};

/// Another member's entries are not this one's, though they stand at the same place: one of the
/// two disks, or a program, is wrong. Nothing may rest on either until somebody has looked.
struct Diverged {
    MemberId member;
    std::uint64_t index = 0;
};

/// A committed entry cannot be read, though it is of a level that this program reads: it is
/// damaged. The process must end; until it does, no event is answered any more.
struct Unreadable {
    std::uint64_t index = 0;
};

/// The cluster's level is above what this program reads. From now on this node follows nobody and
/// leads nobody; what it runs, it may run for as long as the others grant it a lease. Told once: a
/// later program takes its place.
struct Outdated {
    std::string release;  ///< the first one that will do
};

using Action = std::variant<ledger::Persist, SendMessage, Applied, StateReplaced, KeysChanged,
                            Answered, CoordinatorChanged, Dismissed, Diverged, Unreadable, Outdated,
                            FenceRequest, DropFence, PowerQuery>;
using Actions = std::vector<Action>;

// ---- The state machine --------------------------------------------------------------------------

/// Looks on at each step of the ledger inside, before anything of it is carried out: an audit needs
/// more of it than its owner does.
class Onlooker {
 public:
    virtual ~Onlooker() = default;
    virtual void stepped(const ledger::Event& event, const ledger::Standing& before,
                         const ledger::Ledger& after, const ledger::Actions& actions) = 0;
};

struct Settings {
    ledger::Settings ledger;
    Duration ask_again{500ms};     ///< a request that nobody answered
    Duration report_interval{1s};  ///< a member tells the coordinator how far it is
    /// What this node's files had at the start, the signing one first: of who has not joined they
    /// are its token's, which may be newer than all that its ledger knows.
    std::vector<AgreedKey> keys_of_file{};
    /// Which boot this is. Nothing: nobody can tell it from another one.
    std::optional<IncarnationBegun> boot{};
    Onlooker* onlooker = nullptr;  ///< outlives the agreement
};

/// Messages and reports that were not understood, since the start.
struct Refusals {
    std::uint64_t malformed = 0;
    std::uint64_t not_for_us = 0;  ///< a request to one who does not lead
};

class Agreement {
 public:
    /// Error: the snapshot in `restored` is none of ours, or of a later version.
    [[nodiscard]] static tl::expected<Agreement, std::string> open(const Settings& settings,
                                                                   ledger::Restored restored,
                                                                   Instant now);

    /// Total: any event, in any order, repeated or stale, is answered. Appends to `out`.
    void step(Instant now, const Event& event, Actions& out);
    Instant next_deadline() const;

    /// What everybody has agreed on, as far as it has reached this node.
    const ClusterState& state() const { return state_; }
    const ledger::Ledger& ledger() const { return ledger_; }
    MemberId coordinator() const { return frozen() ? nobody : ledger_.leader(); }
    bool coordinates() const { return coordinator() == settings_.ledger.self; }
    /// It takes no part: its disk takes no writes, or its program is too old.
    bool frozen() const { return space_ != SpaceTold::Space::enough || outdated_.has_value(); }
    /// The release that this node needs to take part again; nothing: its own will do.
    const std::optional<std::string>& outdated() const { return outdated_; }
    /// Members whose program keeps the cluster from the newest level that this one reads, as the
    /// coordinator sees it; empty on other members.
    std::vector<MemberId> hold_level() const;
    /// What has become of a request that this node has made; nothing where it is not known (any
    /// more).
    std::optional<Handling> handling(RequestId request) const;
    /// Everything that this node has applied is on its disk: no crash takes it back.
    bool is_durable() const { return written_ == asked_to_write_; }
    /// Has it applied all that was in its log when it began? Until then a VM may be another's that
    /// this state calls this node's own, and that it has known to be so before: no guest is
    /// started.
    bool is_caught_up() const { return state_.index >= restored_last_; }
    /// How far another member is, as it has told this coordinator; nothing where it has not lately,
    /// as of the last step.
    std::optional<std::uint64_t> applied_by(MemberId member) const;
    /// By how many seconds this node's clock of day is ahead of the coordinator's (negative:
    /// behind), give or take one; nothing while it is not known.
    std::optional<std::int64_t> seconds_ahead() const;
    /// What the core is to know after each step, before anything of it is carried out.
    /// The voters are those of the last settled configuration as of the log's last entry: a node
    /// goes by new ones as soon as `settled` is appended, and before it acknowledges that; so it is
    /// with who is condemned.
    LedgerTold told() const;
    const Contacts& contacts() const { return contacts_; }
    /// For FenceBegun and HoldLifted.
    std::optional<Duration> last_fence_age(std::uint64_t condemnation, Instant now) const {
        return holds_.last_fence_age(state_, condemnation, now);
    }
    const Refusals& refusals() const { return refusals_; }
    /// What a device has answered to this node, as long as the state does not show it: to be asked
    /// for like anything else.
    std::optional<FenceResultRecorded> owed_answer() const;
    /// True if the state was confirmed as current within confirmation_lasts. Only then may this
    /// node change a fence device. A request of its own that is handled in time confirms it.
    bool is_current(Instant now) const;
    /// True while this node, having just booted, runs no device for that older condemnation.
    bool is_in_boot_grace(const Condemnation& condemnation) const;
    /// A fence order waits for that confirmation: ask for a NoChange.
    bool needs_barrier() const;
    /// The newest report of each host, this one included.
    placement::Hosts vm_hosts() const;
    /// The keys to run with, the first of which signs: those of the state. After a start the state
    /// may be older than what this node has told the coordinator, because of which others may sign
    /// with a key already. So until it has come as far as the log did at the start, these are the
    /// keys that the whole log would make, agreed on or not. That is safe: a change of keys is
    /// written only when the one before it is agreed on, so the last one alone can be in doubt, and
    /// what signs before it is understood after it.
    /// Nobody waits for who was invited and has not joined: when the keys have changed twice
    /// without it, its ledger knows none of now. So it goes by its token until its ledger has come
    /// so far.
    std::vector<AgreedKey> keys() const;

 private:
    struct Told {
        std::uint64_t index = 0;
        Instant when{};
        std::uint64_t diverged_at = 0;  ///< told already
    };

    Agreement(const Settings& settings, ledger::Restored restored, ClusterState state, Instant now);

    void on(const Heard& heard, Instant now, Actions& out);
    void on(const Wake& wake, Instant now, Actions& out);
    void on(const ledger::Persisted& persisted, Instant now, Actions& out);
    void on(const Ask& ask, Instant now, Actions& out);
    void on(const SpaceTold& told, Instant now, Actions& out);
    void on(const Proposals& proposals, Instant now, Actions& out);
    void on(const FenceResult& reply, Instant now, Actions& out);
    void on(const placement::HypervisorSeen& seen, Instant now, Actions& out);
    void on(const DeviceProbe& probe, Instant now, Actions& out);

    // Heartbeats (agreement_contacts.cpp).
    void on(const Contacts& contacts, Instant now, Actions& out);
    void on(const PowerResult& result, Instant now, Actions& out);
    void heed_contacts(Instant now, Actions& out);
    void record_power(const ClusterEntry& entry, Instant now, Actions& out);
    bool is_dispensable() const;
    bool yields() const;
    bool ignores(const ledger::Message& message);

    // The ledger.
    void step_ledger(Instant now, const ledger::Event& event, Actions& out);
    void take(ledger::Action& action, Actions& out);
    void send(const ledger::Message& message, Actions& out);
    void applied(const ledger::Entry& entry, Actions& out);
    void replaced(const ledger::Snapshot& snapshot, Actions& out);
    bool goes_by_token() const;
    bool has_keys_of_state() const;
    bool has_lost_its_numbers() const;
    void see_removal_through(ledger::Index applied, Actions& out);
    void forget_strangers();
    void proposed(const ledger::Proposed& proposed);
    void unreadable(std::uint64_t index, Actions& out);
    void dismissed(Actions& out);
    void tell_coordinator(Instant now, Actions& out);

    // Levels (agreement_levels.cpp).
    bool is_above(const ledger::Message& message);
    void note_above(std::span<const std::byte> entry);
    void tell_outdated(Actions& out);
    Level read_by(const AgreedMember& member, Instant now) const;
    std::optional<LevelSet> owed_level(Instant now) const;

    // Requests.
    void try_open_requests(Instant now, Actions& out);
    void settle_requests(Instant now, Actions& out);
    void hand_over(OpenRequest& request, Instant now, Actions& out);
    void expire(OpenRequest& request, Instant now);
    void note_handled(RequestId id);
    void give_up_forgotten(std::uint64_t applied_before);
    Reply considered(const ClusterEntry& entry, Instant now, Actions& out);
    Reply refuse(const ClusterEntry& entry, EntryRefusal refusal, Instant now, Actions& out);
    Holdup propose(const ClusterEntry& entry, Instant now, Actions& out);
    void answer_request(MemberId from, const ClusterEntry& entry, Instant now, Actions& out);
    void take_reply(MemberId from, const Reply& reply, Actions& out);
    void heed(OpenRequest& request, const Reply& reply, Actions& out);
    bool make_room();
    bool is_under_way(RequestId request) const;

    // What a coordinator owes.
    void coordinate(Instant now, Actions& out);
    std::vector<ClusterEntry::Body> owed(Instant now) const;
    std::vector<ClusterEntry::Body> owed_votes(Instant now) const;
    std::uint64_t ready_from() const;
    bool follows(MemberId member, std::uint64_t index, Instant now) const;
    bool everybody_follows(std::uint64_t index, Instant now) const;
    bool hastens_keys(const ClusterEntry& entry, Instant now) const;
    bool can_agree_after(const ClusterEntry& entry, Instant now) const;

    // Condemnations.
    void search_log();
    bool has_evidence(const AgreedMember& member, const CondemnProposal& proposal, Cause cause,
                      Instant now) const;
    void condemn(const CondemnProposal& proposal, Cause cause, const Proposals& all, Instant now,
                 Actions& out);
    void prove(const ElapsedProposal& proposal, Instant now, Actions& out);
    bool has_had_its_time(MemberId member, Instant now) const;
    bool is_on_another_machine() const;
    bool knows_its_losses(MemberId member, Instant now) const;
    ClusterEntry acquittal(const AcquitProposal& proposal, Instant now);
    bool waits_for_acquittal(MemberId member, const Proposals& proposals, const FenceWaits& waits,
                             Instant now);
    std::optional<std::size_t> level_off(const AgreedMember& member, Instant now) const;
    bool is_off(const AgreedMember& member, Instant now) const {
        return level_off(member, now).has_value();
    }
    Holds::Context hold_context(const Proposals& proposals, Instant now) const;

    // Fencing.
    enum class FenceMoment : std::uint8_t { begun, ended };
    Duration known_for(std::uint64_t index, FenceMoment moment, Instant now);
    FenceWaits waits_for(const Condemnation& condemnation, Instant now);
    std::optional<ClusterEntry> next_of_fence(const AgreedMember& target,
                                              const Proposals& proposals, const FenceWaits& waits,
                                              Instant now) const;
    bool has_a_wish_to_fulfil(MemberId member, const Proposals& proposals, Instant now);
    void fence(const Proposals& proposals, Instant now, Actions& out);
    bool may_be_booting(const AgreedMember& target, Instant now) const;
    void note_own_boot();
    void order_devices(Actions& out);
    std::map<FenceRequestId, FenceRequest> wanted_orders() const;
    bool has_applied_own_term() const;
    bool needs_order() const;
    void confirm(Instant asked_at);
    std::optional<OrderEnded> expired_order(Instant now);

    // Guests.
    std::optional<VmGiven> owed_vm(Instant now) const;
    bool answers(MemberId member) const;
    void tell_room(Instant now, Actions& out);
    /// False: the request is no report of a host.
    bool take_host_report(MemberId from, const Request& request, Instant now);

    // Reports.
    void report(Instant now, Actions& out);
    void take_report(MemberId from, const Report& report, Instant now, Actions& out);
    std::int64_t wall_seconds(Instant now) const;
    void compare_clocks(MemberId from, const ClockShown& clock, Instant now);
    void remember_hash();

    Settings settings_;
    ledger::Ledger ledger_;
    ClusterState state_;
    SpaceTold::Space space_ = SpaceTold::Space::enough;

    std::map<RequestId, OpenRequest> open_;
    std::map<std::uint64_t, RequestId> proposals_;  ///< by the ledger's number for it
    std::uint64_t last_proposal_ = 0;
    Holdup last_holdup_ = Holdup::none;  ///< of the proposal in hand

    std::map<MemberId, Told> told_;  ///< to this coordinator
    struct Reads {
        Level level = 0;
        Instant when{};
    };
    std::map<MemberId, Reads> reads_;      ///< to this coordinator
    std::optional<std::string> above_;     ///< the log has a later release's entry: which
    std::optional<std::string> outdated_;  ///< the same, and it was told
    /// hashes_[index % size]: to compare with what others report.
    struct Milestone {
        std::uint64_t index = 0;
        std::uint64_t hash = 0;
    };
    std::array<Milestone, 256> hashes_{};
    Milestone durable_;  ///< the newest place that no crash can take away
    std::uint64_t asked_to_write_ = 0;
    std::uint64_t written_ = 0;
    std::uint64_t keys_changed_at_ = 0;  ///< index of the last entry that did, or a later one
    std::uint64_t vms_changed_at_ = 0;   ///< the same of who owns a VM
    std::uint64_t restored_last_ = 0;    ///< the log's last entry that was there at the start
    Instant now_;                        ///< of the last step
    Instant report_due_{};
    Instant coordinate_due_{};
    std::int64_t wall_seconds_ = 0;
    Instant wall_read_at_{};
    struct Compared {
        MemberId with = nobody;
        std::int64_t ahead = 0;  ///< seconds; of this node's clock
    };
    Compared compared_;
    MemberId told_coordinator_;
    std::uint64_t told_term_ = 0;
    enum class Part : std::uint8_t { taken, dismissed, ended };
    Part part_ = Part::taken;

    /// Condemnations in the log that have not had their turn yet, in its order, and the leases of
    /// timings that have not; and how far it was searched. An index and a term tell the entry and
    /// all before it.
    std::vector<KnownCondemnation> appended_;
    struct AppendedLease {
        std::uint64_t index = 0;
        Duration length{};
    };
    std::vector<AppendedLease> appended_leases_;
    /// When this node learnt of each member's newest boot: before the start, by and by.
    std::map<MemberId, Instant> begun_;
    Instant begun_before_;  ///< those of which it was not told since
    /// Since when the coordinator has known of condemnations and attempts, by their indices.
    std::map<std::pair<std::uint64_t, FenceMoment>, Instant> known_since_;
    bool has_new_orders_ = false;  ///< perhaps for this node; they are given at the next wake
    /// The state has everything that was committed before this instant.
    std::optional<Instant> confirmed_at_;
    /// The FenceBegun that this coordinator has proposed last. Its commit is a confirmation.
    struct OwnAttempt {
        ledger::Index index;
        ledger::Term term;
        Instant proposed_at{};
    };
    OwnAttempt own_attempt_;
    /// Since when the coordinator has known of each open order, by its index.
    std::map<std::uint64_t, Instant> order_since_;
    /// What was asked of this node's devices, and what they have answered.
    std::map<FenceRequestId, std::optional<FenceResult>> orders_;
    /// What this node's guard has said, and when; what each member has told of its room.
    std::optional<placement::HypervisorSeen> hypervisor_;
    Instant hypervisor_seen_{};
    Instant room_due_{};
    HostReports host_reports_;
    Instant opened_;

    Contacts contacts_;
    Instant steps_down_at_{};           ///< not before
    Instant coordinator_since_ = now_;  ///< or since when there is none
    MemberId last_resort_;              ///< followed though it is lost
    PowerWitness witness_{settings_.ledger.self};
    /// The index of each PowerSeen that this node has proposed, by member and device.
    std::map<std::pair<MemberId, std::string>, std::uint64_t> power_entries_;
    Holds holds_;
    std::vector<DeviceProbe> probes_;  ///< the newest of each member, node and device
    /// The state has known this boot since that index; 0: since before this daemon's start.
    std::optional<std::uint64_t> own_boot_index_;
    ledger::Index searched_;
    ledger::Term searched_term_;

    ledger::Actions ledger_actions_;
    Refusals refusals_;
};

}  // namespace inquest::agreement
