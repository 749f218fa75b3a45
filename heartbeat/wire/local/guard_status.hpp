// What the guard reports to inquestd: the state of the hypervisor and of each guarded VM.
//
// The guard sends the whole GuardStatus each time, and repeats each failure and each finished move
// until a DesiredState shows that inquestd has handled it (guard_line.hpp).
#pragma once

#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/core/settings/corosync_wait.hpp"
#include "heartbeat/core/settings/parallel_starts.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/bus/host_error.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::wire {

inline constexpr std::size_t reported_failures_max = 32;

/// inquestd commits it once as VmFailed. Repeated until DesiredState::failures_acked covers it.
struct VmFailureReport {
    std::uint32_t number = 0;  ///< from 1, rising for as long as this guard runs
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    VmFailure::What what = VmFailure::What::start_failed;
    std::int64_t wall_seconds = 0;  ///< since 1970
    std::string why;                ///< empty: nothing is known beyond `what`

    friend bool operator==(const VmFailureReport&, const VmFailureReport&) = default;
};

/// How a move of this node's VM ended. Repeated while the DesiredState names that ownership.
struct MoveEnd {
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    std::string migrated_to{};  ///< the node that has the guest now; empty: the move has failed
    bool is_paused = false;     ///< of a guest that has migrated
    std::uint64_t move = 0;     ///< VmMove::index of a move that has failed
    FailedMove::Cause cause = FailedMove::Cause::error;
    std::string why{};  ///< cut to vm_failure_why_bytes_max

    friend bool operator==(const MoveEnd&, const MoveEnd&) = default;
};

/// As VmHandover. Repeated until the DesiredState shows the step.
struct HandoverReport {
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    HandoverStep step = HandoverStep::offer;
    std::uint64_t move = 0;
    std::string task{};  ///< cut to vm_failure_why_bytes_max

    friend bool operator==(const HandoverReport&, const HandoverReport&) = default;
};

/// What the guard knows of the service of a VM that this boot owns. Both programs read one clock.
struct VmService {
    VmUuid uuid{};
    Instant owned_since{};
    std::optional<Instant> running_since{};  ///< nothing: it does not run
    bool is_healthy = false;                 ///< its last health check has passed
    bool awaits_start_turn = false;          ///< it could start, and other starts come first
    bool has_job = false;                    ///< a backup or another task forbids its migration

    friend bool operator==(const VmService&, const VmService&) = default;
};

/// A disk of a VM that this node fails to read.
struct DiskFault {
    enum class State : std::uint8_t {
        doubtful,  ///< for less than DesiredState::storage_timeout
        failed,    ///< reads end with an error, so a power-off can end the VM's writes
        hung,      ///< reads do not end, or the VM's writes have outlasted its power-off
    };
    VmUuid vm{};
    State state = State::doubtful;
    std::string storage;
    std::string why;  ///< cut to guard_why_bytes_max
    /// Reads pass, and one of these storages holds a request of the guest. Such a fault calls for
    /// a recovery only while other nodes write to each of them.
    std::vector<std::string> unwritten{};

    friend bool operator==(const DiskFault&, const DiskFault&) = default;
};
inline constexpr std::size_t disk_fault_states = 3;
/// The bound of each list of storages.
inline constexpr std::size_t listed_storages_max = 256;

/// A group of hosts outside Inquest that stops working with too few of them: corosync, Ceph's
/// monitors, or the hosts of a Ceph pool.
struct Quorum {
    struct Voter {
        std::vector<std::string> names;  ///< its host's names and addresses
        std::uint16_t votes = 1;

        friend bool operator==(const Voter&, const Voter&) = default;
    };
    std::string name;
    std::uint16_t needed = 0;
    std::vector<Voter> voters{};  ///< those that are up
    std::string error{};          ///< why the votes are unknown
    /// The storages that stop with it, as "rbd:POOL". "cephfs:" stands for any file system.
    std::vector<std::string> storages{};

    friend bool operator==(const Quorum&, const Quorum&) = default;
};
/// The bound of each list of quorums, voters or names.
inline constexpr std::size_t quorum_items_max = 1024;

struct GuardStatus {  // NOLINT(clang-analyzer-optin.performance.Padding): one for each guard
    RunningVms guests =
        RunningVms::unknown;  ///< for the watchdog; unknown while the hypervisor is silent
    std::string error;        ///< why it starts no VM, for a person
    HostMemory memory{};
    std::uint16_t vcpus = 0;    ///< processors of this machine
    std::vector<VmStatus> vms;  ///< ascending by uuid; those that a DesiredState named or that run
    std::vector<VmFailureReport> failures;  ///< ascending by number
    DiskReport disk_report{};
    bool shuts_down = false;  ///< systemd stops the machine: the guard hands its VMs over
    std::vector<std::uint64_t> unguards_done{};  ///< Unguarding::index of those that are done here
    /// `inquest vm guard` has asked for a running VM. The cluster may have made this node its owner
    /// before a DesiredState says so.
    bool is_enrolling = false;
    std::vector<MoveEnd> moves{};
    std::vector<VmService> services{};
    std::vector<DiskFault> disk_faults{};  ///< at most one for each VM of this boot
    /// The VMs with DesiredVm::is_disk_doubted whose disks this node has just read, and whose
    /// storages it has read throughout the last storage_timeout; ascending.
    std::vector<VmUuid> readable{};
    /// The storages of those VMs to which guests of this node have written throughout that time.
    std::vector<std::string> written{};
    std::uint16_t unguarded_vms = 0;  ///< that run here
    std::vector<HandoverReport> handovers{};
    HostError error_kind = HostError::none;
    /// As `disk_faults`, for the VMs that have not begun on this node. They call for no recovery,
    /// and count as `failed` after a few seconds.
    std::vector<DiskFault> unreadable{};
    /// The guard counts them while `readable` has a VM, or with `powers_off`.
    std::vector<Quorum> quorums{};
    /// Of the guarded VMs that the platform has on this node.
    std::vector<VmStartupChanged> startups{};
    bool powers_off = false;   ///< with `shuts_down`: it is no reboot
    bool is_counting = false;  ///< `quorums` has no recent count yet
    /// Its shutdown has delayed that of unguarded guests, and the platform has yet to end them.
    bool owes_unguarded_stops = false;
    CorosyncWait corosync_wait{};
    /// The VMs without an owner that have or need a QEMU here (VmAssigned::is_claim).
    std::vector<VmUuid> claims{};
    std::vector<VmUuid> unguarded{};  ///< the first guarded_vms_max of `unguarded_vms`
    std::uint32_t starts_at_once = default_starts_at_once;  ///< at least 1
    bool is_hurried = false;  ///< its guests need all the time that its shutdown has left

    friend bool operator==(const GuardStatus&, const GuardStatus&) = default;
};

}  // namespace inquest::wire
