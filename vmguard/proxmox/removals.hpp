// Ends the guarding of a guest that Proxmox VE has removed. Proxmox calls no hook for that.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <set>
#include <string>

namespace inquest::proxmox {

/// True if the guarded VM has no owner, and Proxmox VE has removed it, made it a template, or
/// given its ID to a new one.
bool is_destroyed(const Context& context, const Survey& cluster, const std::string& id);

void unguard_destroyed(const Context& context, const std::string& id);

/// A tool may create and start a new guest under the same ID at once, which the assertion would
/// refuse. So each node holds that ID's locks until its assertion is gone. The node that had the
/// file unguards the guest without waiting for the sweep; any other may only lag behind /etc/pve.
/// One thread at a time.
class RemovalWatch {
 public:
    /// Judges the first survey that begins after `asked`. While a guarded guest is stopped, it
    /// stays for up to half a minute, and judges each change at once.
    void look(Context& context, Instant asked);

 private:
    void judge(Context& context, const Survey& cluster);

    std::set<std::string> filed_here_;  ///< the guarded guests whose file was last seen here
    std::set<std::string> removed_;     ///< at the last survey; another node's is held only once
};

}  // namespace inquest::proxmox
