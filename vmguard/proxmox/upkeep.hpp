// Keeps the refusals and /etc/pve in line with the ledger.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/context.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// Puts the hook script and the assertions in place. Touches no file of /etc/pve.
vmguard::HookState keep_refusals(const Context& context);

/// Changes the file of a guest of this node. Returns the error, if any.
std::optional<Error> set_keys(const Survey& cluster, const std::string& id,
                              std::vector<std::string> arguments);

/// Saves the original, and sets those of the guard's keys that `settings` lack. They are the
/// guest's, or those without an `onboot` that it may keep. Returns the error, if any.
std::optional<Error> protect(const Survey& cluster, const std::string& id, const Keys& settings);

/// Both return the error, if any.
std::optional<Error> secure(Context& context, const std::string& id);
std::optional<Error> unmark(Context& context, const std::string& id);

/// Tells the other nodes which locks an earlier boot of this one has left. Needs only /etc/pve.
void note_dead_locks(const Context& context);

/// Cleans up leftovers that last longer than any ordinary step. One thread at a time.
class Sweeper {
 public:
    void sweep(Context& context);
    /// Unmaps the RBD images that their guests no longer need. It can wait for Ceph but never for
    /// /etc/pve, so it needs another Sweeper and thread than `sweep`.
    void sweep_mappings(const Context& context);
    /// Inserts the pending media that are back. It can wait for their storage, and needs a third.
    void sweep_media(Context& context);

 private:
    /// True once in each such span for which the condition has held.
    bool lasts(const std::string& name, bool holds, Duration span);
    void sweep_container(const Context& context, const Survey& cluster, const std::string& id);
    void follow_identity(const Context& context, const Survey& cluster, const std::string& id);

    std::map<std::string, Instant> since_;
    std::map<std::string, Keys> identities_;  ///< by ID, as saved in originals.hpp
};

}  // namespace inquest::proxmox
