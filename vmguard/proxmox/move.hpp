// A live migration as a hand-over. `qm migrate` resumes a guest at the target unless it was paused
// when qm looked, so the guard pauses it for that moment. The target resumes its copy only as the
// owner, and only with the mark that the source writes after its own QEMU has ended.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <atomic>
#include <string>

namespace inquest::proxmox {

/// Shared by one move and its aborts, which run on other threads.
struct MoveControl {
    std::atomic<bool> is_aborted = false;
    std::atomic<bool> has_ended = false;
};

vmguard::ActionResult move_live(Context& context, const vmguard::ActionRequest& request,
                                MoveControl& control);

/// Cancels the VM's migration until none runs. `control` is that of this guard's last move of the
/// VM, and is already marked as aborted; null: there was none.
vmguard::ActionResult abort_move(const vmguard::ActionRequest& request, const MoveControl* control);

/// Kills `qm migrate`. It outlives a hand-over, and holds the VM's lock on this node for as long as
/// its ssh waits for a lost target.
void kill_migration(const std::string& id);

/// Ends a move that has failed, or whose guard has died. It resumes nothing: the rules do that,
/// and the Sweeper unlocks the VM.
void break_off(Context& context, const std::string& id);

}  // namespace inquest::proxmox
