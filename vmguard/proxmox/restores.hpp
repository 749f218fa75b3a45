// Restored backups and clones of guarded guests. They carry the guard's keys, and so lack "Start at
// boot". A removed guest that returns under its ID is guarded again. Any other copy is not.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

/// Saves the identity and the options of a guest that Proxmox VE has removed, for all nodes.
/// Pre: the ledger still has it.
void remember_removal(const Context& context, const std::string& id);

/// True if the guest with these settings is one that was removed while it was guarded.
bool is_restored_after_removal(const std::string& id, const Keys& settings);

/// Handles the first guest of this node that has the ID of a removed one. It must not run beside
/// the Sweeper.
void guard_next_restored(Context& context);

/// Takes the guard's keys from a copy on this node, and says so in the task list. Returns the
/// error, if any.
std::optional<Error> release_copy(const Context& context, const Survey& cluster,
                                  const std::string& id);

}  // namespace inquest::proxmox
