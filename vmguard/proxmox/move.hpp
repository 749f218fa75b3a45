// The source's side of a live migration. qm resumes the guest on the target, which is the VM's
// co-owner by then. The guard runs `qm migrate`, or follows the task that a user has started.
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
/// VM, and is already marked as aborted; null: none is under way.
vmguard::ActionResult abort_move(const vmguard::ActionRequest& request, const MoveControl* control);

}  // namespace inquest::proxmox
