// What inquestd asks of the guard: the state that each guarded VM should have on this node, and the
// lease under which it may run.
//
// inquestd sends the whole DesiredState each time. The guard replaces the previous one with it and
// works towards it, so a lost or repeated message does no harm (guard_line.hpp).
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/local/migration_path.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

/// A DesiredState names at most this many unguarded VMs, and carries the definition of one of them.
inline constexpr std::size_t unguardings_max = 64;
/// A power-off or a witness waits this long while DesiredState::is_undecided. A host's reboot may
/// wait for all its time.
inline constexpr Duration undecided_time_max = std::chrono::seconds(20);
/// The longest lease that a message may carry.
inline constexpr Duration lease_left_max = std::chrono::hours(1);

/// What this node has to do about a guarded VM, according to its ledger.
enum class VmGoal : std::uint8_t {
    run,      ///< this boot owns it, and it should run
    stop,     ///< stop it here, for the rest of this epoch. Also for a VM that an earlier
              ///< incarnation of the same kernel owned: it may still run, and only this node can
              ///< confirm that it is gone
    foreign,  ///< another boot owns it: it must not run here
    unowned,  ///< it has no owner and must not start. If it runs here anyway, the guard reports it
              ///< with epoch 0, and no other node may get it before it is gone here
    leave,    ///< this boot owns it, and it should move to `to_node`: by live migration if
              ///< possible, else by a stop as with `stop`
    arrive,   ///< another boot owns it, and it moves here: it may migrate in, and runs
              ///< only if this boot is its co-owner
};
inline constexpr std::size_t vm_goals = 6;

/// What happens to the VM when the lease expires. inquestd has already resolved `automatic`.
enum class WhenIsolated : std::uint8_t { stop, pause, keep_running };
inline constexpr std::size_t ways_when_isolated = 3;

/// Whether a sign that the VM runs elsewhere prevents its start.
enum class Vetoes : std::uint8_t {
    enforced,
    overridden,  ///< by an administrator, for this epoch
};

/// What the source of a move knows of its destination.
enum class DestinationState : std::uint8_t {
    ready,        ///< it expects the VM, has examined it, and fits
    unconfirmed,  ///< it has not reported its preflight check yet
    unfit,
    silent,  ///< it has sent no report lately
};
inline constexpr std::size_t destination_states = 4;

/// The parameters of a VmGoal::leave.
struct MoveParameters {
    VmMove request{};
    DestinationState destination = DestinationState::ready;
    std::string obstacle{};  ///< why the destination is unfit; cut to vm_failure_why_bytes_max
    /// Of the destination's newest report, when the DesiredState's lease was read.
    Duration report_age{};
    Duration timeout = std::chrono::hours(24);  ///< of one migration
    MigrationPaths paths{};                     ///< to the destination, the best first
    /// The guest would be worse off on the unfit destination, so a running migration ends too.
    bool must_abort = false;

    friend bool operator==(const MoveParameters&, const MoveParameters&) = default;
};

/// The ledger records that the previous owner has migrated the VM to this node.
enum class MigratedIn : std::uint8_t { no, running, paused };
inline constexpr std::size_t migrated_in_states = 3;

/// For the owner and the co-owner of a VM: the stage of its hand-over.
enum class Sharing : std::uint8_t { none, shared, recalled };
inline constexpr std::size_t sharing_stages = 3;

struct DesiredVm {
    VmUuid uuid{};
    std::string name;
    std::string owner;        ///< the name of the owning node; empty: none
    std::uint64_t epoch = 0;  ///< of the ownership; 0 if it never had an owner
    VmGoal goal = VmGoal::foreign;
    WhenIsolated when_isolated = WhenIsolated::stop;
    Vetoes vetoes = Vetoes::enforced;
    std::uint64_t digest = 0;  ///< definition_digest() of its agreed definition
    std::string to;            ///< sent by release 0.5; no guard needs it beside `move.paths`
    /// Index of the ledger entry that gave it its owner; 0: it has none. Unlike the epoch, which
    /// restarts when the VM is guarded again, this only rises. A co-owner gets the index of
    /// the offer.
    std::uint64_t ownership_index = 0;
    VmDrift::What drift = VmDrift::What::none;  ///< as agreed, if it has drifted on this node
    std::vector<AgreedDisk> disks{};            ///< as agreed
    Duration shutdown_timeout{};                ///< zero: the guard's default
    std::string to_node{};                      ///< with `leave`: the name of that node
    MoveParameters move{};                      ///< with `leave`
    MigratedIn migrated_in = MigratedIn::no;    ///< for this epoch
    bool is_allowed = true;     ///< false: it may keep running here, but not start here again
    bool stays_off = false;     ///< after a shutdown from inside or a power-off by hand
    bool is_saved = false;      ///< its memory was saved here by hand, with no start request since
    bool is_stopped = false;    ///< an administrator has stopped it
    std::string health{};       ///< as in core/cluster/health_check.hpp; empty: no check
    Duration health_timeout{};  ///< zero: the guard only reports a failed check
    bool lacks_uplink = false;  ///< on this node, so a check over the network proves nothing
    bool is_disk_doubted = false;  ///< by its owner, so this node reads each of its disks
    Sharing sharing = Sharing::none;
    /// The node that would get it if this one gave up its start or its move; empty: none.
    std::string next_node{};
    /// For a person: why `health_timeout` is zero. Empty: no restart is left.
    std::string health_excuse{};
    /// For a person: what this node lacks for a VM without an owner. Empty: nothing is known.
    std::string start_obstacle{};
    bool goes_down = false;  ///< the shutdown of a host takes its lease or its disks
    /// It may still run on a node that is about to shut it down or hand it over.
    bool is_departing = false;
    std::uint32_t start_order = UINT32_MAX;  ///< the platform's; the highest value: it has none
    std::vector<VmUuid> starts_after{};
    /// The nodes on which no process can write to its disks: they are off, or cut off from them.
    std::vector<std::string> fenced_nodes{};
    std::uint64_t disks_chosen_at = 0;     ///< as in GuardedVm
    std::vector<DiskEvidence> evidence{};  ///< as agreed
    std::string last_node{};  ///< where it ran before this node's ownership; empty: not known
    /// The ledger has its saved memory on this node, and the VM has run on no other node since.
    bool has_memory = false;
    bool is_claimed = false;     ///< as in GuardedVm, with the goal `stop`
    bool was_stopped = false;    ///< as in GuardedVm
    std::uint16_t priority = 0;  ///< higher ones start first
    /// It is to stay off, and no `cluster stop` waits for it, so a backup may keep its QEMU.
    bool may_finish_backup = false;

    friend bool operator==(const DesiredVm&, const DesiredVm&) = default;
};

/// The lease at the moment when both clocks were read. Both programs read the same kernel clocks,
/// so they agree on when it expires.
struct LeaseUpdate {
    ClockSample read;         ///< CLOCK_BOOTTIME and CLOCK_MONOTONIC_RAW
    Duration left{};          ///< zero: there is none
    bool is_enforced = true;  ///< false: the cluster is disarmed, and running VMs outlive the lease

    friend bool operator==(const LeaseUpdate& a, const LeaseUpdate& b) {
        return a.read.now == b.read.now && a.read.raw == b.read.raw && a.left == b.left &&
               a.is_enforced == b.is_enforced;
    }
};

/// The time left on the lease; zero: it has expired, or there is none.
Duration remaining(const LeaseUpdate& lease, const ClockSample& now);

/// A VM that is no longer guarded, and whose clean-up this node has not reported yet.
struct Unguarding {
    VmUuid uuid{};
    std::uint64_t index = 0;  ///< of the entry that unguarded it
    std::string name;
    std::string keep_node;     ///< the name of the node that keeps it; the others undefine it
    std::string definition{};  ///< for `keep_node` to define; empty: its own is the newest

    friend bool operator==(const Unguarding&, const Unguarding&) = default;
};

/// Another node that could take VMs.
struct MigrationPeer {
    std::string node;
    std::string address;     ///< on the best path
    MigrationPaths paths{};  ///< the best first

    friend bool operator==(const MigrationPeer&, const MigrationPeer&) = default;
};

struct DesiredState {  // NOLINT(clang-analyzer-optin.performance.Padding): a process has only one
    MemberId member;
    std::string node;  ///< its name
    Incarnation incarnation;
    LeaseUpdate lease;
    bool condemned = false;            ///< this boot must not start any VM
    std::uint32_t failures_acked = 0;  ///< the highest VmFailureReport::number that inquestd has
                                       ///< handled since this guard connected
    std::vector<DesiredVm> vms;        ///< every guarded VM of the cluster, ascending by uuid
    DiskReport disk_report{};          ///< questions and answers of the other nodes' guards
    /// The guests of another node need this node's vote or storage until they can shut down.
    bool vote_needed = false;
    std::vector<std::string> off{};  ///< the nodes that are proven off, or self-fenced
    std::vector<Unguarding> unguardings{};
    std::vector<MigrationPeer> peers{};  ///< those whose hypervisors are ready
    Duration storage_timeout = RecoveryPolicy{}.storage_timeout;
    bool is_armed = false;  ///< false: the guard only reports a guest that fails its health check
    bool is_in_maintenance = false;
    std::string announcement{};  ///< for a person: why VMs go down
    bool is_undecided = false;   ///< this machine shuts down, and may yet announce that VMs go down
    /// The guard may hand back unguarded VMs without a lease: this node's ledger is current, and no
    /// guest runs here that only its mark ties to the watchdog.
    bool may_unmark = false;
    /// This machine powers off, but stays until another host brings the guests' disks back.
    bool awaits_disks = false;
    std::vector<std::string> condemned_nodes{};  ///< with or without a receipt; only a hint
    Level level = 4;                             ///< of the cluster; an inquestd of 0.5 sends none
    Duration condemn_after = std::chrono::seconds(10);  ///< of the cluster's timing

    friend bool operator==(const DesiredState&, const DesiredState&) = default;
};

}  // namespace inquest::wire
