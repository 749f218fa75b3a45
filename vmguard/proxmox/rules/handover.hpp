// A migration on its source: when it may begin, and where the guest goes on afterwards.
//
// qm moves the VM's file before it resumes the guest on the target. So once the task is gone, the
// file says on which node the guest has to go on.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::proxmox {

/// After corosync has lost the target, Inquest may still hear it; ssh would wait for ever.
inline constexpr Duration silence_max = std::chrono::minutes(2);
/// TCP would wait a quarter of an hour on a path that fails during the migration. The guard
/// checks at this pace whether memory still passes there.
inline constexpr Duration broken_path_passes = std::chrono::seconds(8);
/// After a cancel qm unlocks the VM and ends the target's copy, unless the target is lost.
inline constexpr Duration qm_cleans_up = std::chrono::seconds(6);
inline constexpr Duration offer_takes_max = std::chrono::seconds(30);
/// After the file has moved, qm resumes the guest and ends the source. Otherwise the guards do.
inline constexpr Duration switchover_takes_max = std::chrono::seconds(5);

/// True while the ledger asks for the move to that node.
bool is_move_requested(const Duty& duty, const std::string& to_node);
/// True if a cancelled move has the time to let qm clean up.
bool may_await_cleanup(const Duty& duty, const std::string& to_node);

struct MoveTarget {
    std::string node;
    bool is_online = false;  ///< corosync has it
};

/// What keeps Proxmox VE from migrating the VM now, if anything does.
std::optional<Error> move_hindrance(const GuestFile& file, const MoveTarget& target);
/// How long a move waits for its hindrance to pass.
Duration hindrance_patience(const GuestFile& file);

/// For a move of the guard that has waited so long to begin. True if a person's `qm migrate` is in
/// its way and must be killed. No target admits that task, and it waits minutes for a lost one.
bool is_migration_stuck(const LocalGuest& guest, const GuestFile& file, Duration waited);
/// True if a hindered move may become a restart, provided that no task holds the guest's flock.
bool may_restart_without_quorum(const LocalGuest& guest, const GuestFile& file);

struct Departure {
    std::uint64_t epoch = 0;
    std::string target;  ///< as Proxmox VE spells it
    TaskRecord task{};   ///< that migrates the guest, and resumes it on the target
};

/// Records the move, before qm may touch the guest. Returns why it cannot begin, if it cannot.
std::optional<vmguard::ActionError> begin_departure(LocalGuest& guest, const Departure& departure);
void clear_departure(LocalGuest& guest);

/// True if the file is in the folder of the departure's target.
bool has_file_left(const LocalGuest& guest);

/// Ends the source's QEMU, and marks the target's copy as complete. False: qm has not moved the
/// guest yet, or its QEMU does not end.
bool complete_departure(LocalGuest& guest);

enum class Settlement : std::uint8_t { open, stayed, moved };

/// Cancels the migration; the caller repeats it while the result is `open`. It resumes nothing.
/// Pre: the task has ended, or has moved the file.
Settlement settle_migration(LocalGuest& guest);

/// Why the guard must not resume a QEMU that has this status, if it must not.
std::optional<Error> refusal_to_resume(const LocalGuest& guest, const std::string& status);
void note_resume(LocalGuest& guest);

}  // namespace inquest::proxmox
