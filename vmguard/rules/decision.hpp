// The rule for one VM: the state to report, and the next step.
//
// decide() reads the desired state, the actual state and the phase, and changes nothing. So it
// finds a lost or failed step missing again, and a new guard continues where the last one stopped.
// The caller must write `record` before it acts on a later decision that depends on it.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/health_watch.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <chrono>
#include <optional>
#include <span>
#include <string>

namespace inquest::vmguard {

/// The time from the ACPI shutdown request to the forced power-off, for a VM without a timeout of
/// its own.
inline constexpr Duration shutdown_grace_default = std::chrono::seconds(60);
/// While the machine shuts down, a VM waits this long for a node to move to.
inline constexpr Duration evacuation_timeout = std::chrono::seconds(8);
/// It waits this long instead while such a node is ready: a busy cluster may be slow to commit.
inline constexpr Duration evacuation_timeout_max = std::chrono::seconds(30);
/// systemd forces a shutdown after 30 minutes, and the guest needs its share of them.
inline constexpr Duration evacuation_tries_max = std::chrono::minutes(10);
/// A move waits this long for a report of its destination, before and after a try.
inline constexpr Duration destination_report_timeout = std::chrono::seconds(15);
inline constexpr Duration storage_retry_interval = std::chrono::seconds(10);
/// A VM that Ceph has blocklisted is powered off after this many checks, with a resume between
/// them.
inline constexpr int blocklist_checks = 2;

/// The guard of a node that is in touch with the cluster sees a renewal of its lease sooner.
inline constexpr Duration renewal_gap_max = std::chrono::seconds(2);

/// The facts about this node that apply to all its VMs.
struct HostContext {
    const DriverTraits& driver;
    Instant now;
    bool leased = false;
    bool condemned = false;
    bool is_responsive = false;  ///< the hypervisor answers
    bool is_silent = false;      ///< it has been silent so long that its last listing is stale
    std::optional<Error> write_error;  ///< why records cannot be written
    Duration shutdown_grace = shutdown_grace_default;
    bool has_daemon =
        true;  ///< false: inquestd has gone since its last DesiredState, so nothing starts
    HookState::Status hook = HookState::Status::proven;
    bool is_start_blocked = false;  ///< the hypervisor starts nothing now
    /// Running VMs may run on without `leased`: inquestd has renewed the lease without a
    /// DesiredState, or the cluster is disarmed. That lets no VM start, resume or move.
    bool may_keep_running = false;
    Instant desired_at{};                     ///< when inquestd made the newest DesiredState
    std::optional<Instant> shutdown_began{};  ///< of the machine
    unsigned migrations = 0;                  ///< outgoing migrations in progress
    /// The nodes that could take VMs. Empty unless the lease is being renewed, because a guest
    /// needs the rest of an expiring lease to shut down.
    std::span<const wire::MigrationPeer> ready_peers{};
    Instant renewed_at{};      ///< the last renewal of the lease that this guard has seen
    Duration unrenewed_for{};  ///< as far as this guard knows; zero while the cluster is disarmed
    Duration condemn_after{};
    bool is_lease_enforced = false;

    bool has_lost_lease() const { return !leased && !may_keep_running; }
};

/// What other parts of the guard know of one VM.
struct VmContext {
    std::string_view restart_reason{};  ///< why it cannot migrate live, by the last preflight check
    bool awaits_ledger = false;         ///< a stop that may keep it off is not committed yet
    /// The ledger has yet to record a failed start of the VM.
    bool has_uncommitted_failure = false;
    Duration lock_wait{};  ///< as wire::LockWait::wait, by the last preflight check
    HealthRemedy health_remedy = HealthRemedy::none;
};

struct Decision {
    wire::VmState state = wire::VmState::absent;
    std::string why;
    std::optional<VmAction> action;
    /// Applied to the phase once the action is requested, or at once if there is no action.
    std::optional<VmEvent> event;
    std::optional<VmRecord> record;        ///< to be written
    std::optional<MoveError> move_failed;  ///< for the ledger
    std::optional<HandoverStep> handover;  ///< for the ledger
    std::string progress;                  ///< replaces `why`, but not in the log
    bool fetch = false;                    ///< its definition is missing
    bool probe = false;                    ///< probe its addresses, RBD watchers and NFS locks
    bool check_images = false;             ///< check whether Ceph has blocklisted it
    Instant recheck_at = never;            ///< the guard decides again then, even without an event
    wire::VmReason reason = wire::VmReason::other;
    /// It has not begun, `why` keeps this node from starting it, and another node can run it.
    bool is_obstructed = false;
    bool needs_start_turn = false;  ///< nothing else keeps it from starting
};

Decision decide(const LocalVm& vm, const HostContext& host, const VmContext& context = {});

/// True if this node must own the VM for a QEMU that the guard has not started.
bool needs_claim(const LocalVm& vm, const HostContext& host);

/// The time from the ACPI shutdown request to the forced power-off. Pre: the VM has a desired
/// state.
Duration shutdown_timeout(const LocalVm& vm, const HostContext& host);
/// Since when the VM has had to leave a machine that shuts down; nothing: the machine stays up.
std::optional<Instant> evicted_since(const LocalVm& vm, const HostContext& host);

}  // namespace inquest::vmguard
