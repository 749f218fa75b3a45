// Guarding by tag: with `[proxmox] guard_by_tag`, a user's edit of the tag `inquest` is a request.
//
// The guard runs the same commands as an administrator, so a request passes the same checks. If one
// is refused, the guard undoes the edit: the tag always shows whether the guest is guarded.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>

namespace inquest::proxmox {

/// Handles the first guest of this node that a user has tagged. It must not run beside the Sweeper,
/// which would take that guest for a clone.
void guard_next_tagged(Context& context);

/// Unguards a guest that was guarded by its tag, and has lost it. False: it stays guarded.
bool unguard_if_untagged(Context& context, const Survey& cluster, const std::string& id);

void forget_tag_request(const std::string& id);

}  // namespace inquest::proxmox
