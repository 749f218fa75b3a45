// The replicated state of the guarded VMs: their settings, desired state and owner.
//
// An owner is one boot of a member. Each new owner gets a higher epoch. vm_entry.hpp has the
// entries that change this state, and vm_rules.hpp decides when they are accepted.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/vm_definition.hpp"
#include "heartbeat/core/settings/level.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

inline constexpr std::size_t guarded_vms_max = limits_at(supported_level).vms;
inline constexpr std::size_t vm_name_bytes_max = limits_at(supported_level).vm_name_bytes;
inline constexpr Duration shutdown_timeout_max = std::chrono::hours(24);
inline constexpr std::size_t last_stop_bytes_max = 120;
inline constexpr std::size_t probe_addresses_max = 8;
/// The newest failures are kept. Every restart limit is lower than this.
inline constexpr std::size_t vm_failures_max = 16;
/// From level 4 on a VM keeps this many restarts for its health check beside them.
inline constexpr std::size_t health_restarts_max = vm_failures_max - 1;
/// Disks that one VM writes, and that all guarded VMs write together.
inline constexpr std::size_t written_disks_max = limits_at(supported_level).disks_of_vm;
inline constexpr std::size_t all_disks_max = 20'480;
/// This many fit an entry; more go into ExtendedSettings.
inline constexpr std::size_t inline_disks_max = limits_at(2).disks_of_vm;
inline constexpr std::size_t vm_options_max = 64;
inline constexpr std::size_t vm_option_name_bytes_max = 63;
inline constexpr std::size_t vm_option_value_bytes_max = 255;

/// The end of the year 9999. A later timestamp is malformed.
inline constexpr std::int64_t wall_seconds_max = 253'402'300'799;

/// What happens to the VM when its node loses the lease.
enum class OnIsolation : std::uint8_t {
    automatic,  ///< keep_running where that is allowed, else stop
    stop,
    pause,         ///< only until the watchdog fires
    keep_running,  ///< only if every fence level is confirmed by devices
};

constexpr std::string_view word(OnIsolation way) {
    switch (way) {
        case OnIsolation::automatic: return "auto";
        case OnIsolation::stop: return "stop";
        case OnIsolation::pause: return "pause";
        case OnIsolation::keep_running: return "keep-running";
    }
    return "?";
}
inline constexpr std::size_t ways_on_isolation = word_count<OnIsolation>();

enum class TargetRole : std::uint8_t { stopped, running };

constexpr std::string_view word(TargetRole role) {
    switch (role) {
        case TargetRole::stopped: return "stopped";
        case TargetRole::running: return "running";
    }
    return "?";
}

/// A VM that fails more often than this stays stopped until an administrator starts it. Its
/// health check has a budget of the same size, beyond which the guest runs on.
struct RestartLimit {
    std::uint8_t most = 3;
    Duration window{std::chrono::hours(1)};

    friend constexpr bool operator==(const RestartLimit&, const RestartLimit&) = default;
};

/// A disk that a VM writes: digest_of() its identity and of its storage (vmguard/domain). Device
/// numbers and local paths differ between nodes, so they are no identities.
struct AgreedDisk {
    std::uint64_t disk = 0;
    std::uint64_t storage = 0;
    bool shareable = false;  ///< its own definition lets other VMs write it too

    friend constexpr auto operator<=>(const AgreedDisk&, const AgreedDisk&) = default;
};

/// One answer of a storage about a disk, a base image or the firmware state of a VM. Both fields
/// are digests (vmguard/domain/evidence.hpp), and a subject may have several answers.
struct DiskEvidence {
    std::uint64_t subject = 0;  ///< the name under which every node looks for it
    std::uint64_t answer = 0;

    friend constexpr auto operator<=>(const DiskEvidence&, const DiskEvidence&) = default;
};
inline constexpr std::size_t disk_evidence_max = 1024;

/// A setting by name. The ledger stores any name and interprets none, so a new option needs no new
/// codec. An option at its default is absent.
struct VmOption {
    std::string name;   ///< lower-case letters, digits, `_` and `.`
    std::string value;  ///< one line

    friend bool operator==(const VmOption&, const VmOption&) = default;
};

/// The administrator's settings of a guarded VM.
struct VmSettings {
    std::uint16_t priority = 0;     ///< higher ones are recovered first
    std::string group;              ///< anti-affinity group; empty: none
    std::vector<MemberId> allowed;  ///< ascending; empty: every node
    OnIsolation on_isolation = OnIsolation::automatic;
    RestartLimit restarts;
    std::vector<std::string> probes;  ///< guest addresses; none may answer before a start
    std::uint32_t memory_mib = 0;     ///< > 0
    std::uint16_t vcpus = 0;          ///< > 0
    VmDefinition definition;
    /// Ascending, each once. Empty: not known, so no storage fence frees the VM.
    std::vector<AgreedDisk> disks{};
    /// From the ACPI shutdown request to the forced power-off; zero: the guard's default.
    Duration shutdown_timeout{};
    std::vector<VmOption> options{};  ///< ascending by name, each once
    /// From level 5 on; ascending, each once. A node must find the same before it runs the VM.
    std::vector<DiskEvidence> evidence{};

    friend bool operator==(const VmSettings&, const VmSettings&) = default;
};

/// The boot that owns a VM. `boot_tag` identifies the kernel, because a newer incarnation can
/// belong to the same kernel, under which the VM would still run.
struct VmOwner {
    MemberId member;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    std::uint64_t index = 0;  ///< of the entry that made it the owner

    friend constexpr bool operator==(const VmOwner&, const VmOwner&) = default;
};

/// The destination of a migration whose hypervisor resumes the guest by itself. The guest may run
/// on either node until the hand-over is settled (handover_rules.hpp).
struct CoOwner {
    VmOwner boot;
    bool is_recalled = false;  ///< the guest has stayed with its owner

    friend constexpr bool operator==(const CoOwner&, const CoOwner&) = default;
};

enum class HandoverStep : std::uint8_t {
    offer,    ///< the owner makes the destination of its move the co-owner
    recall,   ///< the owner has kept the guest, and no migration runs any more
    release,  ///< the co-owner has no process and no writes of the VM, and admits no migration
};
inline constexpr std::size_t handover_steps = 3;

/// A failure of a VM, or an administrator's action on it, as its owner has reported it.
struct VmFailure {
    enum class What : std::uint8_t {
        start_failed,  ///< another node may do better
        crashed,       ///< it ran, and ended by itself
        shut_down,     ///< its own operating system has switched it off
        // From level 3 on:
        missing_prerequisite,  ///< its start failed because the node lacks a disk, a bridge or a
                               ///< secret
        destroyed,
        reverted,
        rebooted,
        saved,  ///< the hypervisor has saved its memory and ended it
        undefined,
        watchdog_reset,  ///< its own watchdog has reset it, and its process goes on
        unhealthy,       ///< the guard has ended it for its failed health check
        stopped,         ///< a user of the hypervisor has stopped it, so it stays off
        started,         ///< a user of the hypervisor has started it
    };
    What what = What::start_failed;
    MemberId member;                ///< where
    std::uint64_t epoch = 0;        ///< under which
    std::int64_t wall_seconds = 0;  ///< since 1970, by the owner's clock
    std::string why{};              ///< the hypervisor's reason; kept for the newest few
    bool uses_restart = true;       ///< it counts towards the VM's RestartLimit

    friend bool operator==(const VmFailure&, const VmFailure&) = default;
};

constexpr std::string_view word(VmFailure::What what) {
    switch (what) {
        case VmFailure::What::start_failed: return "start-failed";
        case VmFailure::What::crashed: return "crashed";
        case VmFailure::What::shut_down: return "shut-down";
        case VmFailure::What::missing_prerequisite: return "lacking";
        case VmFailure::What::destroyed: return "destroyed";
        case VmFailure::What::reverted: return "reverted";
        case VmFailure::What::rebooted: return "rebooted";
        case VmFailure::What::saved: return "saved";
        case VmFailure::What::undefined: return "undefined";
        case VmFailure::What::watchdog_reset: return "watchdog-reset";
        case VmFailure::What::unhealthy: return "unhealthy";
        case VmFailure::What::stopped: return "stopped";
        case VmFailure::What::started: return "started";
    }
    return "?";
}

/// For a sentence that begins with the VM's name.
constexpr std::string_view predicate(VmFailure::What what) {
    switch (what) {
        case VmFailure::What::start_failed: return "could not be started";
        case VmFailure::What::crashed: return "crashed";
        case VmFailure::What::shut_down: return "was shut down from inside";
        case VmFailure::What::missing_prerequisite: return "lacked something for its start";
        case VmFailure::What::destroyed: return "was powered off by hand";
        case VmFailure::What::reverted: return "was reverted to a snapshot";
        case VmFailure::What::rebooted: return "rebooted";
        case VmFailure::What::saved: return "was saved by hand";
        case VmFailure::What::undefined: return "was undefined by hand";
        case VmFailure::What::watchdog_reset: return "was reset by its watchdog";
        case VmFailure::What::unhealthy: return "failed its health check";
        case VmFailure::What::stopped: return "was stopped";
        case VmFailure::What::started: return "was started";
    }
    return "?";
}

constexpr bool is_failed_start(VmFailure::What what) {
    return what == VmFailure::What::start_failed || what == VmFailure::What::missing_prerequisite;
}

/// False for an action of an administrator or of the guest's own system.
constexpr bool is_failure(VmFailure::What what) {
    return is_failed_start(what) || what == VmFailure::What::crashed ||
           what == VmFailure::What::watchdog_reset || what == VmFailure::What::unhealthy;
}

/// The number of kinds that members of that level read.
constexpr std::size_t vm_failure_kinds(Level level) {
    return level < 3 ? 3 : word_count<VmFailure::What>();
}
inline constexpr std::size_t vm_failure_why_bytes_max = 240;
inline constexpr std::size_t vm_failure_reasons_kept = 4;

/// The VM's disks may differ from the stored definition, so other nodes cannot start it.
struct VmDrift {
    enum class What : std::uint8_t {
        none,
        changing,     ///< a block job is running, or its new disks are not committed yet
        unreachable,  ///< it writes disks that other nodes do not reach
        unwatched,    ///< no guard would notice a snapshot or a pivot; from level 5 on
    };
    What what = What::none;
    MemberId member = no_member_id;  ///< the only node where it starts without an override
    std::string about;               ///< which disks, for display

    friend bool operator==(const VmDrift&, const VmDrift&) = default;
};
/// The number of kinds that members of that level read.
constexpr std::size_t vm_drifts(Level level) { return level < 5 ? 3 : 4; }
inline constexpr std::size_t drift_bytes_max = 200;

enum class MoveCause : std::uint8_t {
    request,     ///< of an administrator, a drain or a shutdown
    storage,     ///< its disk fails on its owner, so it restarts
    network,     ///< its bridge has no uplink on its owner
    evacuation,  ///< its owner is to be fenced for the hung storage of other VMs
    failback,    ///< a preferred node is back
    affinity,    ///< it follows the VMs that it stays together with
};

constexpr std::string_view word(MoveCause cause) {
    switch (cause) {
        case MoveCause::request: return "request";
        case MoveCause::storage: return "storage";
        case MoveCause::network: return "network";
        case MoveCause::evacuation: return "evacuation";
        case MoveCause::failback: return "failback";
        case MoveCause::affinity: return "affinity";
    }
    return "?";
}

/// For a sentence about the VM that moves.
constexpr std::string_view reason_of(MoveCause cause) {
    switch (cause) {
        case MoveCause::request: break;
        case MoveCause::storage: return "its node has lost its storage";
        case MoveCause::network: return "its network has no uplink on its node";
        case MoveCause::evacuation: return "its node is to be fenced for lost storage";
        case MoveCause::failback: return "it prefers that node";
        case MoveCause::affinity: return "it stays together with other VMs";
    }
    return "it was requested";
}

/// A move that the cluster has ordered by itself, whatever its result.
struct AutomaticMove {
    MoveCause cause = MoveCause::storage;
    MemberId from;
    MemberId to;
    std::int64_t wall_seconds = 0;  ///< since 1970, by the coordinator's clock

    friend constexpr bool operator==(const AutomaticMove&, const AutomaticMove&) = default;
};
/// A VM keeps this many of each cause, which is also its budget within an hour.
inline constexpr std::size_t automatic_moves_max = 3;

/// The options of the move to GuardedVm::destination. From level 3 on only the owner ends a move,
/// by a release or by VmMoveFailed: until then the destination may hold the VM's only copy.
struct VmMove {
    std::uint64_t index = 0;    ///< of the entry that asked for it
    bool is_live_only = false;  ///< false: the owner may restart the VM if it cannot migrate
    bool is_cancelled = false;
    MoveCause cause = MoveCause::request;
    bool is_drain = false;  ///< maintenance or a shutdown has chosen the destination
    /// A user of the hypervisor has begun the migration, so the guard begins none.
    bool is_external = false;

    friend constexpr bool operator==(const VmMove&, const VmMove&) = default;
};

/// A move that has ended with the VM where it was.
struct FailedMove {
    enum class Cause : std::uint8_t {
        error,
        needs_restart,  ///< the hypervisors cannot migrate this VM at all
        cancelled,
    };
    MemberId to;
    Cause cause = Cause::error;
    std::string why;

    friend bool operator==(const FailedMove&, const FailedMove&) = default;
};

constexpr std::string_view word(FailedMove::Cause cause) {
    switch (cause) {
        case FailedMove::Cause::error: return "error";
        case FailedMove::Cause::needs_restart: return "needs-restart";
        case FailedMove::Cause::cancelled: return "cancelled";
    }
    return "?";
}

/// The owner of `epoch` has migrated the VM to that member, which then held its only copy.
struct CompletedMigration {
    MemberId member;
    std::uint64_t epoch = 0;
    bool is_paused = false;  ///< it was paused before the migration, and stays so

    friend constexpr bool operator==(const CompletedMigration&,
                                     const CompletedMigration&) = default;
};

/// How far a guest has come since its last start. The VMs that start after it wait for this.
struct StartProgress {
    std::uint32_t seconds = 0;  ///< the longest `--after-delay` that it has run for
    bool is_healthy = false;    ///< it has passed its health check

    friend constexpr bool operator==(const StartProgress&, const StartProgress&) = default;
};

inline constexpr std::uint32_t no_start_order = UINT32_MAX;
inline constexpr std::uint32_t startup_seconds_max = shutdown_timeout_max / std::chrono::seconds(1);

/// What the VM's platform says about its start and its shutdown: `startup` in Proxmox VE.
struct VmStartup {
    std::uint32_t order = no_start_order;  ///< lower ones start earlier, and shut down later
    std::uint32_t up_seconds = 0;          ///< later VMs start once it has run this long
    std::uint32_t down_seconds = 0;        ///< its time to shut down; 0: the platform's default

    friend constexpr bool operator==(const VmStartup&, const VmStartup&) = default;
};

/// The memory of a hibernated VM, on the disk of the node that saved it (saved_memory.hpp).
struct SavedMemory {
    MemberId member;
    bool is_lost = false;  ///< that node has failed since, so the VM's next owner boots it

    friend constexpr bool operator==(const SavedMemory&, const SavedMemory&) = default;
};

struct GuardedVm {
    VmUuid uuid{};
    std::string name;
    VmSettings settings;
    TargetRole target_role = TargetRole::stopped;
    MemberId destination = no_member_id;  ///< of a requested move or start; no_member_id: any node
    MemberId home = no_member_id;         ///< the node to which it returns after maintenance
    std::optional<VmOwner> owner;
    std::uint64_t epoch = 0;          ///< of the last owner; 0: it never had one
    std::vector<VmFailure> failures;  ///< oldest first
    VmDrift drift{};
    /// For display: why its last owner powered it off or could not migrate it. Otherwise empty.
    std::string last_stop{};
    bool is_released = false;  ///< its last owner gave it up itself; from level 3 on
    /// An administrator has requested its start, which may exceed the overcommit limit.
    bool is_started_by_hand = false;
    VmMove move{};
    std::optional<FailedMove> failed_move{};             ///< until its next move or owner
    std::optional<CompletedMigration> last_migration{};  ///< if its last ownership ended that way
    std::vector<AutomaticMove> automatic_moves{};        ///< oldest first
    /// A request has moved it to its owner. Failback leaves it there.
    bool is_placed_by_hand = false;
    bool is_started_early = false;      ///< as in VmAssigned, for this ownership
    std::optional<CoOwner> co_owner{};  ///< only beside an owner; neither is fenced
    /// The nodes that a move from its owner has failed to reach, the latest last; from level 4 on.
    /// The owner itself is listed if it has inherited the VM from a lost source of a migration.
    std::vector<MemberId> failed_targets{};
    /// From level 4 on. Nothing: it has not run since its last start, or no VM starts after it.
    std::optional<StartProgress> progress{};
    /// `inquest cluster stop` has stopped it, or will when its turn comes; from level 4 on.
    bool stops_with_cluster = false;
    VmStartup startup{};  ///< from level 4 on
    /// From level 4 on: last_node_of() as it was before the present ownership (last_node.hpp).
    MemberId last_node = no_member_id;
    std::optional<SavedMemory> saved_memory{};  ///< from level 5 on
    bool is_claimed = false;  ///< as in VmAssigned, until the owner reports that the guest runs
    /// From level 5 on: it was stopped before this ownership, so no fence has preceded its start.
    bool was_stopped = false;
    /// From level 5 on: the index of the entry by which a person last chose its disks. That voids
    /// the notes that earlier owners have left beside them (vmguard/rules/disk_note.hpp).
    std::uint64_t disks_chosen_at = 0;

    friend bool operator==(const GuardedVm&, const GuardedVm&) = default;
};

/// A definition of which only some parts are committed.
struct PartialDefinition {
    VmDefinition whole;  ///< digest and size only
    std::string text;    ///< so far

    friend bool operator==(const PartialDefinition&, const PartialDefinition&) = default;
};

/// A VM that is no longer guarded, while some nodes still have to clean up their definitions of it:
/// `keep_node` unmarks its own, and the others remove theirs.
struct UnguardedVm {
    VmUuid uuid{};
    std::string name;
    std::uint64_t index = 0;  ///< of the entry that unguarded it
    MemberId keep_node;
    /// For `keep_node` to define. It has no text if that node's own definition is the newest.
    VmDefinition definition;
    std::vector<MemberId> pending;  ///< ascending; nodes that have not reported their part done

    friend bool operator==(const UnguardedVm&, const UnguardedVm&) = default;
};

struct GuardedVms {
    std::vector<GuardedVm> list;             ///< ascending by uuid
    std::vector<PartialDefinition> partial;  ///< the newest last
    std::vector<UnguardedVm> unguarded{};    ///< oldest first

    const GuardedVm* vm(const VmUuid& uuid) const;
    GuardedVm* vm(const VmUuid& uuid);
    const GuardedVm* vm(std::string_view called) const;

    friend bool operator==(const GuardedVms&, const GuardedVms&) = default;
};

/// The newest failure that has used up a restart; nullptr: there is none.
const VmFailure* last_counted_failure(const GuardedVm& vm);

/// The restarts that it has used within its window before that failure, that one included.
std::size_t recent_failures(const GuardedVm& vm);

/// True if it has exceeded its restart limit. It then waits for an administrator's start.
bool has_given_up(const GuardedVm& vm);

/// True if a start has failed under its present or last owner.
bool has_failed_to_start(const GuardedVm& vm);

/// True if the VM should run on that member while it is the owner. Otherwise the owner stops and
/// releases it. That includes a failed start, since another node may do better.
bool shall_run_at(const GuardedVm& vm, MemberId owner);

}  // namespace inquest
