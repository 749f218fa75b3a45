// A live migration as a hand-over. `qm migrate` resumes a guest at the target unless it was paused
// when qm looked, so the guard pauses it for that moment. The target resumes its copy only as the
// owner, and only with the mark that the source writes after its own QEMU has ended.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>

namespace inquest::proxmox {

vmguard::Outcome move_live(Context& context, const vmguard::Order& order);

/// Ends a move that has failed, or whose guard has died. It resumes nothing: the rules do that,
/// and the Sweeper unlocks the VM.
void break_off(Context& context, const std::string& id);

}  // namespace inquest::proxmox
