// One guarded VM as this node knows it: its desired state, its actual state, its record and its
// phase. The Reconciler keeps these current, and decide() reads them.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/last_writes.hpp"
#include "vmguard/rules/stop_order.hpp"
#include "vmguard/rules/vm_phase.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// A VM that was resumed after an I/O error and runs for this long has disks that answer.
inline constexpr Duration storage_recovery_time = std::chrono::seconds(5);
/// TCP doubles the pause between its retransmissions up to this time (TCP_RTO_MAX).
inline constexpr Duration retransmission_pause_max = std::chrono::minutes(2);

enum class Blocklisted : std::uint8_t { no, yes, unknown };

/// The definition that a VM starts from, as far as its pieces have arrived.
struct StartDefinition {
    std::uint64_t digest = 0;  ///< its digest
    std::vector<std::string> probes;
    std::string definition;
    bool complete = false;
};

/// Reasons of other parts of the guard to delay a step of the VM; empty: none.
struct Blockers {
    std::string start;
    std::string release;  ///< blocks a move too
    std::string second_writer;
    bool disks_unknown = false;  ///< it is unknown which disks hold its newest data
    /// It writes new disks, and neither the ledger nor a note beside the agreed ones says so.
    bool has_unknown_writes = false;
};

/// The last check of a container's images.
struct MappingCheck {
    Instant asked{};
    std::string definition{};
    bool is_routine = false;   ///< nothing spoke against the mapping, so the answer proves nothing
    bool was_watched = false;  ///< by the last answer, with no fault or edit since
    bool has_gap = false;      ///< a routine check has failed since that answer
};

/// The I/O errors that have paused the VM.
struct StorageErrors {
    std::string disks;  ///< that did not answer last
    Instant seen;       ///< when a listing showed that last
    Instant resumed;    ///< the last try
    /// When to check the images of a container. A new guard does not know what the last one saw.
    std::optional<Instant> mapping_check = Instant();
    MappingCheck last_check{};
    bool is_checking_images = false;
    int blocklisted = 0;   ///< consecutive checks that found it blocklisted by Ceph
    bool is_full = false;  ///< one of `disks` had no space left

    const char* reason() const {
        return is_full ? "its storage is full" : "its storage did not answer";
    }
};

/// The calls to the hypervisor that have not returned, with their start times.
class PendingActions {
 public:
    void begin(VmAction action, Instant now) { since_[static_cast<std::size_t>(action)] = now; }
    void end(VmAction action) { since_[static_cast<std::size_t>(action)].reset(); }
    bool has(VmAction action) const { return since_[static_cast<std::size_t>(action)].has_value(); }
    /// Could one of them still start, end, pause or move the VM?
    bool may_change_state() const;
    /// One that has passed its deadline. A migration has none, since its abort has.
    std::optional<VmAction> overdue(Instant now) const;

 private:
    std::array<std::optional<Instant>, vm_actions> since_{};
};

/// False for the actions that change only a definition.
constexpr bool changes_state(VmAction action) {
    return action != VmAction::mark && action != VmAction::unmark;
}

struct LocalVm {
    VmUuid uuid{};
    std::string name;

    std::optional<wire::DesiredVm> desired;  ///< nothing: no DesiredState has named it
    Instant owned_since;                     ///< when the guard first learned of this ownership
    Instant desired_since;                   ///< and of this goal, or of this move
    /// The last DesiredState that said so of its move's destination.
    Instant destination_was_ready;
    /// The destinations that it has failed to reach since the machine began to shut down.
    std::vector<std::string> tried_nodes;
    Instant last_try_ended;          ///< or its wait for its disks
    bool must_stop = false;          ///< it goes down, or its machine has no time left to move it
    GuestWait turn;                  ///< for the guests that shut down before it
    bool awaits_start_turn = false;  ///< it could start, and other starts come first
    /// When the hook last let a migration in, until a listing has shown its copy.
    std::optional<Instant> copy_permitted_at;
    std::optional<Instant> backup_asked;  ///< when a backup last waited in the hook for a claim
    StartDefinition text;
    Blockers blockers;
    domain::DiskTerms terms;  ///< by the last DesiredState
    /// What the ledger is to have, by an examination while the VM ran here under these terms.
    std::optional<std::vector<DiskEvidence>> evidence;

    std::optional<ListedVm> actual;      ///< nothing: the hypervisor has none of that uuid
    Instant listed_at;                   ///< when the guard requested that list of domains
    Instant changed;                     ///< an earlier listing is stale
    std::optional<Instant> start_ended;  ///< of the last start by this guard
    Instant seen_running;                ///< the last listing in which the guest executed
    bool has_crashed = false;            ///< the last listing of its process has shown that
    /// The first listing in which its present process executed.
    std::optional<Instant> running_since;
    bool has_run_since_save = false;  ///< as far as this guard has seen
    LastWrites writes;
    StorageErrors storage;
    std::optional<wire::DiskFault> disk_fault;  ///< by the storage probes
    Instant disks_were_sound;                   ///< the last step without one
    bool is_pool_full = false;                  ///< Ceph holds its writes on every node
    bool has_lost_disks = false;                ///< this node can read none of them
    std::optional<Instant> paused_at;           ///< by this guard or an earlier one, last

    std::optional<VmRecord> record;          ///< on this node's disk
    std::optional<VmRecord> pending_record;  ///< being written

    Phase phase;
    PendingActions pending;

    void apply(const VmEvent& event) { phase = next_phase(std::move(phase), event); }
    template <typename P>
    const P* in() const {
        return std::get_if<P>(&phase);
    }

    /// Its agreed definition has arrived in full.
    bool has_definition() const {
        return desired && text.complete && text.digest == desired->digest;
    }
    /// The desired state comes from a ledger that lags: the record names a newer ownership.
    bool is_desired_stale() const {
        return desired && record && desired->ownership_index > 0 &&
               record->ownership_index > desired->ownership_index;
    }
    bool is_state_fresh() const { return listed_at > changed; }
    bool was_listed() const { return listed_at > Instant(); }
    bool is_active() const { return actual && vmguard::is_active(actual->run_state); }
    /// True if the ledger lists the VM or its definition carries our mark.
    bool is_guarded() const { return desired || (actual && actual->marked); }
    /// What is unknown counts as running.
    bool may_have_process() const {
        return pending.has(VmAction::start) || !is_state_fresh() || is_active();
    }
    /// Its process is gone, and its writes may not have ended.
    bool may_have_writes_in_flight() const { return !may_have_process() && writes.may_land(); }
    bool might_be_active() const { return may_have_process() || may_have_writes_in_flight(); }
    /// True if that is recorded for the current ownership. Pre: it has a desired state.
    bool is_recorded(RecordedState what) const {
        return record && record->ownership_index == desired->ownership_index &&
               record->what == what;
    }
    /// True if this owner has offered the VM, so that it may have a co-owner. The ledger may not
    /// show that yet. Like an end, an offer is final before it is written.
    bool is_shared() const {
        const auto& newest = pending_record ? pending_record : record;
        return desired && newest && newest->what == RecordedState::shared &&
               newest->ownership_index == desired->ownership_index;
    }
    /// The decision to end an ownership is final, even before it is written.
    bool is_ending(std::uint64_t ownership_index) const {
        return ends(pending_record, ownership_index) || has_ended(ownership_index);
    }
    bool has_ended(std::uint64_t ownership_index) const { return ends(record, ownership_index); }

 private:
    static bool ends(const std::optional<VmRecord>& stored, std::uint64_t ownership_index) {
        return stored && stored->ownership_index >= ownership_index &&
               stored->what == RecordedState::ended;
    }
};

/// This boot owns the VM, whether it is to run, stop or move.
constexpr bool is_ours(const wire::DesiredVm& desired) {
    return desired.goal == wire::VmGoal::run || desired.goal == wire::VmGoal::stop ||
           desired.goal == wire::VmGoal::leave;
}

/// False only if this node knows that it has not started the VM under its ownership, and that no
/// incoming copy can appear or write (tests/model/unbegun.pml). Pre: it has a desired state.
bool may_have_begun(const LocalVm& vm);

/// This boot is the VM's co-owner, and the guest may have arrived.
constexpr bool may_inherit(const wire::DesiredVm& desired) {
    return desired.goal == wire::VmGoal::arrive && desired.sharing == wire::Sharing::shared;
}

}  // namespace inquest::vmguard
