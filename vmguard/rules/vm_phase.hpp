// The state machine of one VM on this node. README.md has its table of transitions.
//
// A phase holds only what the guard must remember between two steps. The desired state comes from
// inquestd and the actual state from the newest Listing, so a new guard rebuilds the phase from its
// record and a listing. decision.hpp says what to do in each phase.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace inquest::vmguard {

struct SignOfLife {
    std::string text;
    wire::VmReason reason = wire::VmReason::other;
    bool is_local = false;  ///< this node cannot ask the storage, and another one may
};

/// The probe before a start, which checks whether the guest answers elsewhere.
struct LivenessProbe {
    bool is_pending = false;
    std::optional<Instant> answered{};
    std::optional<SignOfLife> life{};
};

/// Why a move has failed.
struct MoveError {
    FailedMove::Cause cause = FailedMove::Cause::error;
    std::string why{};
};

namespace phase {

/// It has no process. The guard starts it as soon as it may.
struct Stopped {
    std::string how{};  ///< for the ledger: the guard powered it off, or could not migrate it
    LivenessProbe probe{};
};

/// It has no process, and the next start waits.
struct Waiting {
    enum class Reason : std::uint8_t {
        failure,
        locked_disk,
        revert,  ///< the hypervisor has ended it for a revert or a reboot, and may start it
    };
    Reason reason = Reason::failure;
    std::string why{};
    Instant until{};
};

/// The guard's start has not returned yet.
struct Starting {
    bool restores = false;  ///< from saved memory
};

/// It has a process, which may be paused.
struct Running {
    bool is_confirmed = true;       ///< false: only an earlier guard's record says so
    bool has_skipped_hook = false;  ///< the hook did not ask about its start
};

struct Migrating {
    Instant began{};
    int tries = 1;
    /// The guard has lost track of the migration, by its restart or by a lost answer, or the move
    /// is cancelled. It aborts the migration, and then checks again.
    bool is_abandoned = false;
    bool is_of_old_move =
        false;  ///< or of an earlier guard: its end is no failure of the present move
    std::optional<MoveError> abort{};  ///< why the guard has aborted it
};

/// It runs here, and its move is to be tried again, done by a restart, or reported as failed.
struct MoveFailed {
    MoveError error{};
    Instant when{};
    int tries = 0;
    bool is_final = false;  ///< the ledger may know, so this move migrates no more
};

/// The guard has pressed its power button, or resumed it to do so.
struct ShuttingDown {
    Instant began{};
    std::optional<Instant> pressed{};
    std::string move_error{};   ///< why it restarts in place of a migration
    bool is_cancelled = false;  ///< it is to run again, and may still obey the ACPI request
};

/// The guard has requested a forced power-off.
struct PoweringOff {
    std::string how{};
};

/// An administrator has saved its memory. It has run nowhere since: no other node has owned it.
struct Saved {};

/// An administrator has migrated it without the guard, so it may run on a host that the cluster
/// does not know.
struct MigratedOutside {};

}  // namespace phase

using Phase = std::variant<phase::Stopped, phase::Waiting, phase::Starting, phase::Running,
                           phase::Migrating, phase::MoveFailed, phase::ShuttingDown,
                           phase::PoweringOff, phase::Saved, phase::MigratedOutside>;

namespace event {

// From the ledger.
struct NewOwnership {};
/// The VM is to run here after all, or its move has been replaced.
struct DesiredChanged {
    bool shall_run = true;
};

// From a listing.
struct SeenActive {};
struct SeenEnded {
    phase::Waiting next{};
};
struct SeenSaved {};
struct SeenMigrated {};
struct SeenMigratedOutside {};

// From the guard's own requests, their results, and the hook.
struct StartRequested {};
struct Started {
    bool has_skipped_hook = false;
};
struct StartFailed {
    phase::Waiting next{};
};
struct MigrationRequested {
    Instant now{};
};
struct AbortRequested {
    MoveError why{};
};
struct MigrationUnanswered {
    MoveError error{};
};
struct MigrationFailed {
    MoveError error{};
    Instant now{};
};
/// The migration of an earlier move has ended.
struct MigrationEnded {};
struct MoveGivenUp {
    MoveError error{};
    Instant now{};
};
struct ShutdownRequested {
    Instant now{};
    bool is_pressed = true;  ///< false: the guard resumes the VM first
    std::string move_error{};
};
struct PowerOffRequested {
    std::string how{};
};

/// The time of a phase is over.
struct TimedOut {};

}  // namespace event

using VmEvent =
    std::variant<event::NewOwnership, event::DesiredChanged, event::SeenActive, event::SeenEnded,
                 event::SeenSaved, event::SeenMigrated, event::SeenMigratedOutside,
                 event::StartRequested, event::Started, event::StartFailed,
                 event::MigrationRequested, event::AbortRequested, event::MigrationUnanswered,
                 event::MigrationFailed, event::MigrationEnded, event::MoveGivenUp,
                 event::ShutdownRequested, event::PowerOffRequested, event::TimedOut>;

Phase next_phase(Phase phase, const VmEvent& event);

/// Would an end of the VM in this phase be one that the guard has not asked for?
bool is_expected_to_run(const Phase& phase);

}  // namespace inquest::vmguard
