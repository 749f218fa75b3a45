// How a migration ends on its source, whichever task runs it and whether or not its guard has
// lived.
//
// qm moves the VM's file before it resumes the guest on the target. So once the task is gone, the
// file says on which node the guest has to go on.
#pragma once

#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/qemu.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

struct MigrationTask {
    int pid = 0;
    std::string title;

    bool runs() const;
};
/// The task of Proxmox VE that migrates the VM now.
std::optional<MigrationTask> migration_task(const std::string& id);

/// True if the file is in the folder of the departure's target.
bool has_file_left(const std::string& id);

/// True if no task migrates the VM, and its file is still here.
bool has_stayed(const Context& context, const std::string& id);

/// Ends the source's QEMU, and marks the target's copy as complete. False: qm has not moved the
/// guest yet, or its QEMU does not end.
bool complete_departure(const Context& context, const std::string& id,
                        const std::optional<Qemu>& qemu);

/// False: QEMU does not answer.
bool cancel_migration(const std::string& id);

/// Kills the task, unless it has moved the file and only has to clean up.
void stop_task(const std::string& id);

/// Cancels the migration. Returns whether the guest has moved after all. Pre: stop_task(), or the
/// task has ended.
bool end_migration(Context& context, const std::string& id);

void clear_departure(const std::string& id);

/// Kills `qm migrate`. It outlives a hand-over, and holds the VM's lock on this node for as long as
/// its ssh waits for a lost target.
void kill_migration(const std::string& id);

/// Ends a move that has failed, or whose guard has died. It resumes nothing: the rules do that,
/// and the Sweeper unlocks the VM.
void break_off(Context& context, const std::string& id);

}  // namespace inquest::proxmox
