// Drives this node's guarded VMs towards their desired state. Pure: no clock, socket or hypervisor.
// decision.hpp has the rule for one VM.
//
// The caller:
//   1. passes in each message of inquestd, each listing, and the result of each task;
//   2. calls step() after each of them and at next_step(), and carries out the Tasks;
//   3. reports status() to inquestd, and passes the hook's questions to answer().
//
// A VM then starts only under a lease and after its record is written, and is reported as gone only
// after its last write has ended.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/detector/arrival.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/rules/decision.hpp"
#include "vmguard/rules/definition_tracker.hpp"
#include "vmguard/rules/enrollment.hpp"
#include "vmguard/rules/examinations.hpp"
#include "vmguard/rules/health_watch.hpp"
#include "vmguard/rules/permit.hpp"
#include "vmguard/rules/storage_probes.hpp"
#include "vmguard/rules/tasks.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// Does the DesiredState let a VM run on this node, or come in?
bool admits_vms(const wire::DesiredState& desired);

class Reconciler {
 public:
    /// `before`: the records of an earlier guard in this boot. `definitions`: those of any boot.
    /// `writers`: the VMs whose writes that guard had not seen end.
    Reconciler(const DriverTraits& format, const VmRecords& before,
               Duration shutdown_grace = shutdown_grace_default,
               const Definitions& definitions = {}, const std::vector<VmUuid>& writers = {});

    void receive(const wire::DesiredState& desired, const Clocks& now);
    void receive(const wire::LeaseUpdate& lease, const Clocks& now);
    void receive(const wire::DefinitionPiece& piece, const Clocks& now);
    void receive_listing(const Listing& listing, const Clocks& now);
    void done(const ActionResult& result, const Clocks& now);
    /// Tasks::records is on disk, unless `error` says why not.
    void records_written(const std::optional<Error>& error, const Clocks& now);
    /// `life`: what answered at the guest's addresses, or Ceph's veto, if any.
    void probed(const VmUuid& uuid, const std::optional<SignOfLife>& life, const Clocks& now);
    void checked_images(const VmUuid& uuid, Blocklisted found, const Clocks& now);
    void identified(const domain::Source& source, const domain::Identity& identity,
                    const Clocks& now);
    /// `pending`: why a write of its ended process may still land; nothing if none can.
    void checked_writes(const VmUuid& uuid, const std::optional<domain::PendingWrite>& pending,
                        const Clocks& now);
    /// Takes the faults of the RBD images of all guarded VMs.
    void examined_images(const std::vector<wire::VmFault>& faults);
    /// The caller need not call step() after the next three; they can wait until next_step().
    void located(const VmUuid& uuid, std::vector<domain::ProbedDisk> disks);
    void counted_writes(const VmUuid& uuid, const domain::WriteCounts& counts);
    void checked_queues(const VmUuid& uuid, const domain::BusyQueues& queues);
    void read_disk(const domain::DiskProbe& probe, const domain::DiskRead& result,
                   const Clocks& now);
    /// `error`: why its firmware state is not saved; nothing if it is.
    void saved(const VmUuid& uuid, const std::optional<Error>& error, const Clocks& now);
    void peeked(const VmUuid& uuid, const std::string& live, const Clocks& now);
    void updated_note(const VmUuid& uuid, NoteResult result, const Clocks& now);
    void checked_health(const VmUuid& uuid, const HealthResult& result, const Clocks& now);
    /// `path`: of its file; empty: there is none.
    void took_screenshot(const VmUuid& uuid, const std::string& path, const Clocks& now);

    /// The result of the Tasks::examination of that number.
    void examined(std::uint64_t number, const PreflightResult& found, const Clocks& now);
    /// The next step sets Tasks::preflight, if anything is known.
    void repeat_preflight() { examinations_.repeat(); }

    /// The connection to inquestd has closed: no VM starts before the next DesiredState.
    void lose_daemon() { has_daemon_ = false; }
    /// Is it certain that no guarded VM runs here, and that none starts before the next
    /// DesiredState?
    bool is_idle() const;
    /// The opposite is certain. A guard that has just started is neither idle nor busy.
    bool is_busy() const;
    /// True if the ledger lists the VM or its definition carries our mark.
    bool is_guarded(const VmUuid& uuid) const;
    /// False once a VM has been gone from the ledger and the hypervisor for a while.
    bool knows(const VmUuid& uuid) const { return entries_.contains(uuid); }
    /// The ledger may guard this running VM before a DesiredState lists it.
    void begin_enrollment(const Candidate& candidate, const Clocks& now);
    /// systemd stops the machine: every VM moves or stops, and is released.
    void shut_down(const Clocks& now, const MachineStop& stop = {});
    void stopped_unguarded(const std::vector<VmUuid>& guests);
    /// The machine stays up after all.
    void cancel_shutdown();
    /// The machine shuts down, and the guard has nothing left to wait for.
    bool is_shutdown_done(const Clocks& now) const;

    Tasks step(const Clocks& now);
    /// The cluster's VMs, for an examination of this node; nothing while a definition is missing.
    std::optional<std::vector<Examined>> to_examine() const;
    /// The VM as `inquest vm guard` would guard it; nothing until a step has followed a listing
    /// that is newer than `asked`.
    std::optional<Enrollment> enrollment(Candidate candidate, Instant asked) const;
    /// The latest time for the next step.
    Instant next_step() const { return next_; }

    wire::GuardStatus status(const Clocks& now) const;
    /// The reason for a refusal, if any. An admitted VM counts as running from now on.
    std::optional<Error> answer(const HookRequest& request, const Clocks& now);

 private:
    /// The guard has pressed the power button for a failed health check.
    struct HealthShutdown {
        Instant until;  ///< the end of the guest's shutdown timeout
        std::string why;
    };
    struct Entry {
        LocalVm vm;
        DefinitionTracker tracker;
        wire::VmState logged_state = wire::VmState::absent;  ///< in the log
        std::string why;
        std::uint32_t failures_in_a_row = 0;
        Instant failed;   ///< last
        Instant refused;  ///< when an action last failed; delays the retry
        Instant fetched;  ///< when a piece was asked for last
        Permit permit;
        std::optional<Instant> obstructed_since;  ///< as Decision::is_obstructed
        std::optional<Instant> forgotten;         ///< when the DesiredState stopped listing it
        std::uint64_t finishing_unguard = 0;      ///< Unguarding::index of the pending request
        std::uint64_t unguards_done = 0;          ///< and of the last one that has succeeded
        std::optional<Instant> gone_since;        ///< from both the ledger and the hypervisor
        /// An earlier guard has recorded a start, and no guard has seen its guest execute.
        bool is_start_lost = false;
        HealthWatch health;
        std::optional<HealthCheck> health_check;  ///< that `health` watches
        /// The last `--health-timeout` that inquestd has sent. It sends none while it forbids a
        /// restart.
        std::optional<Duration> health_timeout;
        std::optional<HealthShutdown> health_shutdown;
        /// An earlier guard or owner may have pressed that button: this guard has neither started
        /// the guest nor seen it pass.
        bool may_have_old_press = true;
        std::string unhealthy_because;  ///< of the power-off that the guard has requested
        ListedVm::Fault fault = ListedVm::Fault::none;  ///< of its present or last process
    };

    Entry& entry(const VmUuid& uuid);
    HostContext host_context(const Clocks& now) const;
    void assign(const wire::DesiredVm& desired, const Clocks& now);
    Decision decide_on(const Entry& entry, const HostContext& host) const;
    void carry_out(Entry& entry, const Decision& decision, const Clocks& now, Tasks& tasks);
    /// False: the hypervisor is not asked now.
    bool submit(Entry& entry, VmAction action, const Clocks& now, Tasks& tasks);
    void log_state(Entry& entry, const Decision& decision, Tasks& tasks);
    void fetch(Entry& entry, const Clocks& now, Tasks& tasks);
    void fetch_ahead(const Clocks& now, Tasks& tasks);
    void write_records(const Clocks& now, Tasks& tasks);

    // reconciler_events.cpp
    void observe(Entry& entry, const Listing& listing, const Clocks& now);
    void observe_end(Entry& entry, ListedVm::End end, const Clocks& now);
    void follow_rest(LocalVm& vm, const Clocks& now);
    /// True if inquestd has yet to handle such a report.
    bool is_pending(const LocalVm& vm, VmFailure::What what) const;
    void finish_start(Entry& entry, const ActionResult& result, const Clocks& now);
    void finish_move(Entry& entry, const ActionResult& result, const Clocks& now);
    void pass_on_if_obstructed(Entry& entry, const Decision& decision, const Clocks& now);
    /// Reports the failure, and returns the wait before the next start.
    phase::Waiting fail(Entry& entry, VmFailure::What what, const std::string& why,
                        const Clocks& now);
    void report(const LocalVm& vm, VmFailure::What what, const std::string& why, const Clocks& now);
    // reconciler_health.cpp
    void watch_health(Entry& entry, const HostContext& host, Tasks& tasks);
    bool may_restart_unhealthy(const Entry& entry, const HostContext& host) const;
    HealthRemedy health_remedy(const Entry& entry, const HostContext& host) const;
    void note_health_action(Entry& entry, VmAction action, const Clocks& now);
    /// The failed check for which the guard has ended the guest; empty: it has ended otherwise.
    static std::string take_health_cause(Entry& entry, ListedVm::End end);
    bool may_obey_old_press(const Entry& entry, const Clocks& now) const;
    void remark_on_guest(const Entry& entry, Instant now);
    // reconciler_starts.cpp
    void plan_starts(const HostContext& host);
    // reconciler_unguard.cpp
    void finish_unguard(const Clocks& now, Tasks& tasks);
    bool is_gone(const Entry& entry) const;
    void drop_gone_vms(Instant now);
    std::vector<std::uint64_t> unguards_done() const;
    /// Why a VM that was unguarded may not start here yet, if that is so.
    std::optional<Error> unguard_refusal(const VmUuid& uuid) const;
    // reconciler_hook.cpp
    std::optional<Error> admit_backup(LocalVm& vm, const Clocks& now);
    std::optional<Error> admit(Entry& entry, const HookRequest& request, const Clocks& now);
    // reconciler_shutdown.cpp
    void announce(Instant now, Tasks& tasks);
    std::vector<DepartingGuest> departing_guests(const HostContext& host) const;
    std::vector<wire::DesiredVm> unguarded_guests(const HostContext& host) const;
    bool ends_guests_here(const HostContext& host) const;
    std::vector<VmUuid> remaining_unguarded() const;
    void stop_remaining_unguarded(const HostContext& host, Tasks& tasks);
    bool owes_unguarded_stops(Instant now) const;
    bool is_stopping_unguarded() const;
    std::map<VmUuid, DepartingGuest> take_turns(const HostContext& host, Tasks& tasks);
    void plan_stops(const HostContext& host, Tasks& tasks);
    bool is_lease_renewed(Instant now) const;
    bool has_shutdown_work(const HostContext& host) const;
    void note_renewal(const wire::LeaseUpdate& lease);
    Duration unrenewed_for(Instant now) const;
    std::span<const wire::MigrationPeer> ready_peers(Instant now) const;
    void expire_enrollments(Instant now);
    // reconciler_disks.cpp
    void follow_terms(LocalVm& vm, const wire::DesiredVm& desired, Instant now);
    void follow_disks(Instant now, Tasks& tasks);
    void check_writes(Entry& entry, Instant now, Tasks& tasks);
    void claim_disks(Instant now, Tasks& tasks);
    void find_second_writers(Instant now);
    // reconciler_storage.cpp
    void check_mappings(Instant now, Tasks& tasks);
    void probe_storages(Instant now, Tasks& tasks);
    void add_storage_status(wire::GuardStatus& status, Instant now) const;

    const DriverTraits* driver_;
    Duration shutdown_grace_;
    std::map<VmUuid, Entry> entries_;
    std::optional<wire::DesiredState> desired_;
    wire::LeaseUpdate lease_;  ///< the newest, of a DesiredState or alone
    Listing listing_;
    bool needs_listing_ = false;
    bool has_daemon_ = true;
    bool admits_vms_ =
        false;  ///< the newest DesiredState does, and its lease has not been seen to end
    wire::LeaseUpdate last_renewal_;
    std::optional<Instant> first_lease_at_;
    Instant renewed_at_;  ///< when the end of the lease last moved on
    std::optional<Instant> shutdown_began_;
    std::map<std::string, Instant> enrolling_;  ///< running VMs that no DesiredState lists yet
    Instant votes_until_;
    MachineStop machine_stop_;
    Duration first_share_{};  ///< the guard's share of that stop, before a wait has used any
    bool has_delayed_unguarded_ = false;
    std::map<VmUuid, bool> unguarded_stops_;  ///< true: the platform has finished
    GuestWait stay_;  ///< of this machine, for the guests that go down with it
    std::string announced_;
    Instant announced_at_;
    std::optional<Instant>
        shutdown_busy_at_;                ///< the machine shuts down: the last instant with work
    std::optional<Instant> last_listed_;  ///< when the newest good listing was asked
    VmRecords records_;                   ///< on the disk
    VmRecords records_due_;               ///< to be written
    std::optional<VmRecords> writing_;
    Instant write_at_;  ///< not before
    std::optional<Error> write_error_;
    std::vector<wire::VmFailureReport> failures_;  ///< not acknowledged yet
    std::uint32_t last_failure_ = 0;
    Instant next_;
    Identities identities_;
    StorageProbes storage_probes_;
    Examinations examinations_;
    std::optional<domain::Claims> claims_;
    Instant claimed_at_;
    std::vector<wire::VmRemark> second_writers_;
    std::map<VmUuid, std::string> full_pools_;  ///< the finding of each VM that has one
    wire::DiskReport disk_report_;              ///< of the last step
};

}  // namespace inquest::vmguard
