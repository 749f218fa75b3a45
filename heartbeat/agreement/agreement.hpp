// One member's replicated state machine: the Raft log (heartbeat/ledger), the rules that apply its
// entries (heartbeat/core/cluster), and the coordinator's duties. It is pure, so the daemon and the
// simulator run the same code.
//
// The caller must:
//  1. Wait until next_deadline(), or until an event is there.
//  2. Step every message that has arrived, and only then a Wake.
//  3. After each step, hand ledger_view() to the core before it carries out any action. A voter
//     thereby stops its grants before it acknowledges a condemnation.
//  4. Carry out the actions in order, and answer each Persist with Persisted once it is durable.
//     The agreement withholds the messages that depend on it.
//  5. Sign with keys(), whatever its key file says.
//  6. Submit unrecorded_result(), and a NoChange while needs_barrier().
#pragma once

#include "heartbeat/agreement/condemnations.hpp"
#include "heartbeat/agreement/device_checks.hpp"
#include "heartbeat/agreement/events.hpp"
#include "heartbeat/agreement/leadership.hpp"
#include "heartbeat/agreement/power_off_checks.hpp"
#include "heartbeat/agreement/requests.hpp"
#include "heartbeat/agreement/restored_voter.hpp"
#include "heartbeat/agreement/settings.hpp"
#include "heartbeat/placement/plans.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::agreement {

/// Counts the messages that were dropped since the start.
struct Refusals {
    std::uint64_t malformed = 0;
    std::uint64_t not_for_us = 0;  ///< from a non-member, or meant for the coordinator
};

class Agreement {
 public:
    /// Fails if the snapshot in `restored` is damaged, or comes from a later version.
    [[nodiscard]] static tl::expected<Agreement, std::string> open(const Settings& settings,
                                                                   ledger::Restored restored,
                                                                   Instant now);

    /// Accepts any event in any order, also a repeated or stale one. Appends to `out`.
    void step(Instant now, const Event& event, Actions& out);
    Instant next_deadline() const;

    /// The committed state, as far as it has reached this node.
    const ClusterState& state() const { return replica_.state; }
    const ledger::Ledger& ledger() const { return replica_.raft; }
    LedgerView ledger_view() const;
    std::vector<AgreedKey> keys() const { return current_keys(replica_); }
    const Reachability& reachability() const { return replica_.reachability; }
    const Refusals& refusals() const { return refusals_; }

    MemberId coordinator() const { return replica_.coordinator(); }
    bool coordinates() const { return replica_.coordinates(); }
    bool is_suspended() const { return replica_.is_suspended(); }
    const std::optional<std::string>& outdated() const { return replica_.outdated; }
    bool is_durable() const { return replica_.is_durable(); }
    bool awaits_rise() const { return replica_.awaits_rise(); }
    /// Until then the state may name this node as the owner of a VM that it has lost, or is of an
    /// old level. So the caller starts and ends no VM, and switches no device.
    bool is_caught_up() const { return replica_.is_caught_up() && !awaits_rise(); }
    /// True while the coordinator answers this node, which has applied an entry of its term.
    bool follows_coordinator() const {
        return reporter_.has_coordinator(replica_) && replica_.has_applied_own_term();
    }
    /// True while this node runs on a copy of its disk, and does not have the newest ledger.
    bool lacks_entries() const { return replica_.lacks_entries; }
    std::vector<MemberId> awaited_voters() const { return restored_.awaited(replica_); }

    std::optional<RequestStatus> request_status(RequestId request) const {
        return requests_.status(state(), request);
    }
    std::optional<std::int64_t> seconds_ahead() const { return reporter_.seconds_ahead(replica_); }
    placement::Hosts vm_hosts() const { return vms_.hosts(replica_); }

    bool is_slow_to_load_keys(MemberId member) const {
        return followers_.is_slow_to_load(replica_, member);
    }

    // Only the coordinator knows these two; they are empty on other members.
    std::vector<MemberId> level_blockers() const { return followers_.level_blockers(replica_); }
    std::optional<std::uint64_t> applied_by(MemberId member) const {
        return followers_.applied_by(replica_, member);
    }

    /// True if the state was confirmed within confirmation_lifetime. Only then may this node switch
    /// a fence device. Any request of its own that is applied in time confirms it.
    bool has_recent_read_barrier(Instant now) const {
        return orders_.has_recent_read_barrier(replica_, now);
    }
    bool needs_barrier() const { return orders_.needs_barrier(replica_); }
    bool is_in_boot_grace(const Condemnation& condemnation) const {
        return orders_.is_in_boot_grace(replica_, condemnation);
    }
    std::optional<FenceResultRecorded> unrecorded_result() const {
        return orders_.unrecorded_result(replica_);
    }
    std::optional<Duration> last_fence_age(std::uint64_t condemnation, Instant now) const {
        return attempts_.holds().last_fence_age(state(), condemnation, now);
    }

 private:
    class OwnStep;

    Agreement(const Settings& settings, ledger::Restored restored, ClusterState state, Instant now);

    // Events go to the parts (agreement.cpp).
    void on(Step& step, const Heard& heard);
    void on(Step& step, const Wake& wake);
    void on(Step& step, const ledger::Persisted& persisted);
    void on(Step& step, const Ask& ask);
    void on(Step& step, const DiskStatus& disk);
    void on(Step& step, const Proposals& proposals);
    void on(Step& step, const FenceResult& result);
    void on(Step& step, const placement::HypervisorStatus& seen);
    void on(Step& step, const Reachability& reachability);
    void on(Step& step, const PowerResult& result);
    void on(Step& step, const DeviceProbe& probe);
    void on(Step& step, const PanicAnnounced& panic);
    void on(Step& step, const OwnBmc& own);
    void receive(Step& step, const ledger::Message& message);
    void receive(Step& step, MemberId from, const Request& request);
    void answer_while_suspended(Step& step, const Heard& heard);
    void follow_heartbeats(Step& step);
    void coordinate(Step& step);
    void leave_old_level(Step& step);
    void finish(Step& step);

    // The Raft log's output goes to the state and the parts (applying.cpp).
    void step_raft(Step& step, const ledger::Event& event);
    void take(Step& step, ledger::Action& action);
    void apply_entry(Step& step, const ledger::Entry& entry);
    void notify_parts(const ledger::Entry& entry, const Applied& applied);
    void install(Step& step, const ledger::Snapshot& snapshot);
    void forget_removed();
    void finish_removal(Step& step, ledger::Index applied);
    void dismiss(Step& step);
    void fail(Step& step, std::uint64_t index);

    Replica replica_;
    LogTail tail_;
    Leadership leadership_;
    RestoredVoter restored_;
    ProgressReporter reporter_;
    Followers followers_;
    Requests requests_;
    InFlight in_flight_;
    KeysAndVotes keys_;
    Condemnations condemnations_;
    GrantAges grant_ages_;
    PowerEvidence power_;
    DeviceChecks devices_;
    FenceAttempts attempts_;
    FenceOrders orders_;
    PowerOffChecks power_offs_;
    VmOwnership vms_;

    std::optional<std::string> version_needed_;  ///< by an entry that this node has met
    CoordinatorChanged announced_;
    Instant coordinate_due_;
    Refusals refusals_;
};

}  // namespace inquest::agreement
