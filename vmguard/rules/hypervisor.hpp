// The guard's interface to a hypervisor: listings of its VMs, and actions on them. vmguard/libvirt
// and vmguard/proxmox implement it; driver_traits.hpp is a back end's pure half.
//
// No call blocks: each answer comes later, through a callback on the guard's thread. A failed
// Listing says only that the hypervisor is silent or restarts. The caller must not conclude that a
// VM has ended.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/parallel_starts.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/domain/disk_read.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/evidence.hpp"
#include "vmguard/domain/identity.hpp"
#include "vmguard/domain/rbd_image.hpp"
#include "vmguard/rules/disk_note.hpp"

#include <tl/expected.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::vmguard {

/// The mark on a VM that migrates live. The copy arrives paused, and resumes only after its last
/// owner has marked this very copy as complete.
struct Handover {
    std::uint64_t epoch = 0;  ///< of the source's ownership
    bool complete = false;
    bool is_up_to_date = true;   ///< false: the source's confirmation may still be on its way
    bool has_never_run = false;  ///< on this node; false where the hypervisor cannot tell

    friend constexpr bool operator==(const Handover&, const Handover&) = default;
};

struct MigrationProgress {
    std::uint64_t sent_bytes = 0;
    std::uint64_t remaining_bytes = 0;
    std::uint64_t bytes_per_second = 0;  ///< 0: not known

    friend constexpr bool operator==(const MigrationProgress&, const MigrationProgress&) = default;
};

/// A QEMU that owes an answer for this long is silent.
inline constexpr Duration qemu_silence_timeout = std::chrono::seconds(15);

/// The disks for which QEMU has paused its guest.
struct DiskErrors {
    std::string names{};  ///< "vda, vdb (no space left)"
    bool is_full = false;
};
inline constexpr const char* unnamed_disk = "of unknown name";

struct ListedVm {
    enum class RunState : std::uint8_t {
        off,
        migrated,  ///< off here, because it has migrated away
        running,
        paused,     ///< by an administrator, or by the guard
        io_error,   ///< paused, because its storage did not answer
        crashed,    ///< preserved after a crash: its disks are still open
        suspended,  ///< its guest has suspended itself to RAM; `resume` wakes it
    };
    /// How a VM that is off has ended.
    enum class End : std::uint8_t {
        unknown,    ///< it has crashed, or the hypervisor cannot tell
        shut_down,  ///< its own operating system has switched it off
        destroyed,  ///< through the hypervisor
        saved,      ///< its memory was saved
        reverted,   ///< for the revert to a snapshot
        stopped,    ///< a user of the hypervisor wants it to stay off
        rebooted,   ///< the hypervisor is about to start it again, as after a backup in stop mode
    };
    /// A failure that the guest's own devices have reported.
    enum class Fault : std::uint8_t { none, panic, watchdog };
    VmUuid uuid{};
    std::string name;
    RunState run_state = RunState::off;
    bool marked = false;     ///< its own definition says that it is guarded
    bool autostart = false;  ///< the hypervisor would start it by itself
    std::optional<Handover> handover;
    std::string storage{};  ///< with `io_error`: the disks that did not answer
    std::string defined{};  ///< its inactive definition; empty: it is transient
    std::string
        live{};  ///< its definition as it runs, read after `defined`; empty: it does not run
    bool interrupted = false;  ///< the hypervisor has left it paused after a call that failed
    End end = End::unknown;
    std::string registered_on{};  ///< the other node that the hypervisor's own record names for it
    int pid = 0;                  ///< of its QEMU; 0: it has none, or it is not known
    bool has_saved_memory = false;  ///< the hypervisor keeps an image of it for the next start
    std::uint32_t snapshots = 0;    ///< whose metadata only this node has
    std::optional<MigrationProgress> migration{};  ///< of a migration away from here
    bool is_halted = false;     ///< a migration or an unfinished start holds the guest still
    bool is_silent = false;     ///< its QEMU does not answer, so `run_state` is only the last known
    Fault fault = Fault::none;  ///< that has just stopped, ended or reset the guest
    std::string ended_by{};     ///< with `stopped` and `rebooted`: the task and its user
    bool is_start_waiting = false;  ///< a start by the hypervisor waits in the hook for its permit
    std::string restart_blocker{};  ///< why no other node could start it, if it were shut down now
    /// A migration is under way that resumes the guest on its destination.
    bool needs_co_owner = false;
    std::string migrated_by{};  ///< the task and its user, unless the guard has begun it
    std::vector<domain::Disk> extra_disks{};  ///< that its definition does not show
    bool is_storage_full = false;             ///< a disk of `storage` has no space left
    bool has_job = false;                     ///< a backup, a snapshot or the like is under way
    bool is_backup = false;  ///< its QEMU serves the backup of a stopped VM; no guest has begun
    /// With `crashed`: its guest has powered off or has a `fault`, and a backup still reads from
    /// its QEMU. `resume` boots the guest in that QEMU.
    bool is_kept_for_backup = false;

    friend bool operator==(const ListedVm&, const ListedVm&) = default;
};

constexpr bool is_active(ListedVm::RunState run_state) {
    return run_state != ListedVm::RunState::off && run_state != ListedVm::RunState::migrated;
}

/// Does the hypervisor ask the guard before each start? Without that an administrator could start a
/// second copy of a guarded VM.
struct HookState {
    enum class Status : std::uint8_t { proven, untested, failed };

    Status status = Status::proven;
    std::string why{};  ///< of a failure, with the remedy
};

/// All VMs of the hypervisor, at an instant after `asked`.
struct Listing {
    Instant asked;
    std::optional<Error> error;  ///< why there is no answer
    std::vector<ListedVm> vms;   ///< ascending by uuid
    HostMemory memory{};
    std::uint16_t vcpus = 0;
    HookState hook{};
    std::string start_blocker{};  ///< why it starts nothing now, though it can list its VMs
    /// The reverts, reboots, resets and undefines since the last listing, each reported once.
    std::vector<std::pair<VmUuid, VmFailure::What>> events{};
    /// How transient VMs have ended lately; `vms` no longer has them.
    std::vector<std::pair<VmUuid, ListedVm::End>> vanished{};
    std::vector<VmStartupChanged> startups{};  ///< as in wire::GuardStatus
    /// The same for this node's other guests, running or not.
    std::vector<VmStartupChanged> unguarded_startups{};
    /// The platform stops its guests all together, and by itself only after the guard's exit.
    bool stop_awaits_guard = false;
    CorosyncWait corosync_wait{};
    unsigned starts_at_once = default_starts_at_once;  ///< the others wait for their turn
};

enum class VmAction : std::uint8_t {
    start,
    shut_down,  ///< by the guest's agent, or else the power button; the guest may ignore it
    destroy,    ///< a forced power-off
    pause,
    resume,
    move,            ///< a live migration; the VM arrives paused, or needs a co-owner
    mark,            ///< marks it as guarded and disables its autostart
    unmark,          ///< removes the mark of a guarded VM
    finish_unguard,  ///< this node keeps it: defines it as given, if it is off, and removes its
                     ///< mark
    undefine,        ///< another node keeps it: saves its definition, and removes that
    /// Aborts the VM's migration, also one that an earlier guard began or that has not begun yet.
    /// It succeeds once none runs, whether the migration was aborted or has completed.
    abort_move,
};
inline constexpr std::size_t vm_actions = 11;
std::string_view word(VmAction action);

struct ActionRequest {
    VmAction action = VmAction::start;
    VmUuid uuid{};
    std::string definition;   ///< for a start: the definition to use
    std::string to;           ///< for a move: an address of that node
    std::uint64_t epoch = 0;  ///< for a move: the owner's epoch; else Unguarding::index
    /// For a start: the definition that it overwrites. The hypervisor does nothing where it has
    /// another one by now, and reports the start as unanswered.
    std::string replaces{};
    bool backs_up_replaced = false;   ///< `replaces` was edited by hand
    std::vector<AgreedDisk> disks{};  ///< for a start: those that it must find (wrong_disk)
    /// For a start: the VM has run nowhere since this node saved its memory, so that image is
    /// restored. Otherwise saved memory is discarded.
    bool restores = false;
    wire::MigrationPaths paths{};  ///< for a move; empty: inquestd has named only `to`
    /// For a start: this guard has watched its last run, and so knows its newest disks.
    bool has_seen_last_run = false;
    domain::DiskTerms terms{};               ///< for a start
    std::optional<NoteOwner> note_owner{};   ///< for a start that must follow the VM's note
    std::vector<std::string> ready_peers{};  ///< with `note_owner`: the nodes that could take it
    std::vector<std::string> off_nodes{};    ///< with `note_owner`: as DesiredState::off
    std::vector<std::string> condemned_nodes{};  ///< with `note_owner`
};

struct ActionError {
    enum class Kind : std::uint8_t {
        failed,
        locked,      ///< another process holds the VM's disk
        unanswered,  ///< no answer or no attempt: the next Listing shows whether it was done
        outdated,    ///< a disk that the definition lacks may have newer data
        stalled,     ///< the driver has ended a migration whose paused guest waited for its stream
        wrong_disk,  ///< this node has not proved that it has the agreed disks
    };
    Kind kind = Kind::failed;
    std::string message;
    /// Of a move: `cancelled` if it was aborted.
    FailedMove::Cause cause = FailedMove::Cause::error;
};

struct ActionResult {
    VmAction action = VmAction::start;
    VmUuid uuid{};
    std::optional<ActionError> error{};
    std::string defined{};  ///< of a start: the inactive definition as the hypervisor has stored it
    std::string started_by{};  ///< the task and its user, if a waiting start has used the permit
    std::vector<std::string> missing_media{};  ///< of a start: their drives are empty

    bool has_error(ActionError::Kind kind) const { return error && error->kind == kind; }
};

/// A success if there is no `error`.
inline ActionResult result_of(const ActionRequest& request, std::optional<Error> error,
                              ActionError::Kind kind = ActionError::Kind::failed) {
    if (!error) return {request.action, request.uuid};
    return {request.action, request.uuid, ActionError{kind, std::move(error->message)}};
}

/// A VM that `inquest vm guard` asks about.
struct Candidate {
    std::string name;
    std::optional<Error> error;  ///< why the VM is not found
    std::string definition;      ///< inactive, without secrets
    bool running = false;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::string live{};                   ///< its definition as it runs
    std::vector<std::string> problems{};  ///< that the definition does not show
    std::vector<std::string> notes{};
    std::vector<domain::Disk> extra_disks{};  ///< that its definition does not show
};

/// A guarded VM, as input to an examination: this node's preflight check of its prerequisites.
struct Examined {
    VmUuid uuid{};
    std::string definition;   ///< that it would be started from
    bool is_defined = false;  ///< the hypervisor has a definition of it
    bool autostart = false;
    std::vector<AgreedDisk> disks{};  ///< as agreed
    std::string live{};               ///< its definition as it runs here; empty: it does not
    domain::DiskTerms terms{};
};
/// Nothing if the hypervisor did not complete the examination.
using PreflightResult = std::optional<wire::Preflight>;
inline constexpr unsigned examinations_max = 16;
/// The guard runs at most this many migrations at a time.
inline constexpr unsigned migrations_max = 2;

/// What the hypervisor knows of a guest that has not passed its health check.
struct GuestState {
    enum class Agent : std::uint8_t { absent, silent, answers, frozen };

    std::optional<Error> error{};  ///< why nothing is known
    bool is_busy = false;          ///< with a backup, a snapshot or another job
    Agent agent = Agent::absent;
    /// The sum of its disk requests and sent packets; nothing: not known.
    std::optional<std::uint64_t> activity{};
    /// A disk request has been open for disk_wait_min, and none beside it has ended.
    bool awaits_disk = false;
    bool hides_requests = false;  ///< it has a disk that `awaits_disk` does not cover
};
inline constexpr Duration disk_wait_min = std::chrono::seconds(1);

/// The path of its file, or why there is none.
using Screenshot = tl::expected<std::string, std::string>;

enum class Guarded : std::uint8_t { not_yet, already };

/// The hypervisor's hook asks before a start. For a `backup` QEMU only reads the disks.
struct HookRequest {
    enum class Operation : std::uint8_t { prepare, migrate, restore, backup };
    Operation operation = Operation::prepare;
    VmUuid uuid{};
    bool marked = false;
    bool is_in_guarded_list = false;  ///< it was guarded when this node last knew
    /// The epoch under which its source has marked it for a migration; 0: it has no such mark.
    std::uint64_t migration_epoch = 0;
    /// Random for each `migrate`, and repeated only by the `prepare` of that migration; 0: none.
    std::uint64_t nonce = 0;
    /// The back end has not handed the guard's own start to the hypervisor yet.
    bool precedes_own_start = false;
    bool needs_co_owner = false;  ///< of a migration, as in ListedVm

    friend bool operator==(const HookRequest&, const HookRequest&) = default;
};

constexpr std::string_view word(HookRequest::Operation operation) {
    switch (operation) {
        case HookRequest::Operation::prepare: return "prepare";
        case HookRequest::Operation::migrate: return "migrate";
        case HookRequest::Operation::restore: return "restore";
        case HookRequest::Operation::backup: return "backup";
    }
    return "?";
}

class Hypervisor {
 public:
    struct Callbacks {
        std::function<void(const Listing&)> listed;
        std::function<void(const ActionResult&)> done;
        std::function<void(const Candidate&)> found;
    };

    Hypervisor() = default;
    Hypervisor(const Hypervisor&) = delete;
    Hypervisor& operator=(const Hypervisor&) = delete;
    virtual ~Hypervisor() = default;

    /// For a hypervisor whose refusals and clean-ups depend on the ledger.
    virtual void update_from(const wire::DesiredState& /*desired*/) {}
    /// The next DesiredState may come from a new inquestd, whose ledger lags.
    virtual void lose_daemon() {}

    /// The machine shuts down, and the guard hands its VMs over.
    virtual void begin_shutdown() {}
    virtual void cancel_shutdown() {}
    /// Lets the platform end these unguarded guests, as it would after the guard.
    virtual void stop_unguarded(const std::vector<VmUuid>& /*guests*/,
                                const std::function<void()>& done) {
        done();
    }

    /// Returns the reason for a refusal, or nothing to admit the operation. `rules` decide.
    using Rules = std::function<std::optional<Error>(const HookRequest&)>;
    virtual std::optional<Error> answer(const HookRequest& question, const Rules& rules) {
        return rules(question);
    }

    /// The files and devices of this host behind the VM's disks, where its definition names none. A
    /// device without a path is one whose name is not known. Does not wait for storage.
    virtual std::vector<domain::Disk> host_disks(const VmUuid& /*uuid*/) const { return {}; }

    /// The running VM's definition from the hypervisor's own files, for a time in which it does
    /// not answer. Empty if there is none. Does not wait for storage.
    virtual std::string peek(const std::string& /*name*/) const { return ""; }

    /// A Listing follows soon. One also comes each second, and when something has happened.
    virtual void look() = 0;
    /// Exactly one ActionResult follows.
    virtual void carry_out(const ActionRequest& request) = 0;
    /// Exactly one Candidate follows.
    virtual void find(const std::string& name) = 0;
    /// Runs the preflight check, and calls `done` once with what would block or harm these VMs
    /// here. A check may hang on a disk, and must not delay the next: up to examinations_max run at
    /// a time.
    virtual void examine(const std::vector<Examined>& vms,
                         std::function<void(const PreflightResult&)> done) = 0;

    /// These four call `done` once, and late if QEMU hangs. They delay no other kind of call.
    virtual void inspect_guest(const VmUuid& /*uuid*/,
                               std::function<void(const GuestState&)> done) {
        done({.error = Error{"this hypervisor cannot ask its guests"}});
    }
    /// Passes true once no disk holds a request. Until then the guest and its monitor stand still.
    virtual void drain_disks(const VmUuid& /*uuid*/, std::function<void(bool)> done) {
        done(false);
    }
    /// The counts are empty if the hypervisor cannot tell.
    virtual void count_writes(const VmUuid& /*uuid*/,
                              std::function<void(const domain::WriteCounts&)> done) {
        done({});
    }
    /// Passes no queue if the hypervisor cannot tell.
    virtual void check_queues(const VmUuid& /*uuid*/,
                              std::function<void(const domain::BusyQueues&)> done) {
        done({});
    }
    /// `stem`: the path of the file without its extension.
    virtual void take_screenshot(const VmUuid& /*uuid*/, const std::string& /*stem*/,
                                 std::function<void(const Screenshot&)> done) {
        done(tl::unexpected<std::string>("this hypervisor takes no screenshots"));
    }

    /// A job that may wait for storage. The guard runs it on another thread, where it may outlive
    /// the hypervisor.
    using StorageJob = std::function<std::optional<Error>()>;
    /// For a guest whose processes have ended. The job returns why this host still has one of its
    /// volumes mounted, if it has. No job: the host mounts none.
    virtual StorageJob mount_check(const VmUuid& /*uuid*/) const { return {}; }
    /// Saves the VM's NVRAM, TPM state and console passwords where other nodes find them. Returns
    /// the error, if any.
    virtual StorageJob firmware_saver(const std::string& definition) const = 0;
    /// The same for `inquest vm guard`. Returns notes for the user; empty ones are left out.
    using Adoption = std::function<std::vector<std::string>()>;
    virtual Adoption firmware_adopter(const std::string& definition, Guarded guarded) const = 0;
    /// For `inquest vm guard`: a job that asks the storage about all that a start would open.
    using DiskSearch = std::function<std::vector<domain::FoundDisk>()>;
    virtual DiskSearch disk_search(const std::string& definition) const = 0;
    /// Such a job too. Only a back end that defines a VM on each node keeps notes.
    virtual std::function<NoteResult()> note_updater(const NoteUpdate& /*update*/) const {
        return [] { return NoteResult::absent; };
    }
    /// Tests whether this hypervisor can connect to the peer's, as a migration must.
    /// The job returns the error, if any. No job: the hypervisor needs no test.
    virtual StorageJob connection_test(const wire::MigrationPeer& /*peer*/) const { return {}; }
    /// For one such job.
    virtual domain::ImageFinder image_finder() const = 0;
};

}  // namespace inquest::vmguard
