// Guarding by tag: with `[proxmox] guard_by_tag`, a user's edit of the tag `inquest` is a request.
//
// The guard runs the same commands as an administrator, so a request passes the same checks. If one
// is refused, the guard undoes the edit: the tag always shows whether the guest is guarded.
#pragma once

#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/task_log.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// Only a guest that was guarded by its tag is unguarded by the tag's removal.
enum class Origin : std::uint8_t { command, tag };

/// Runs `inquest vm guard` with these options for a guest of this node. It must not run beside the
/// Sweeper, which takes the guard's keys back after a refusal.
TaskOutcome request_guarding(Context& context, const Survey& cluster, const std::string& id,
                             Origin origin, const std::vector<std::string>& options);

bool is_guarded_by_tag(const std::string& id);

/// Handles the first guest of this node that a user has tagged. It must not run beside the Sweeper,
/// which would take that guest for a clone.
void guard_next_tagged(Context& context);

/// Unguards a guest that was guarded by its tag, and has lost it. False: it stays guarded.
bool unguard_if_untagged(Context& context, const Survey& cluster, const std::string& id);

void forget_tag_request(const std::string& id);

}  // namespace inquest::proxmox
