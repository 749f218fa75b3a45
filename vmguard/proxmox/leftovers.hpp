// Removes what a guest has left on a node that it no longer runs on, where that would block a
// start.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// Nothing: the guest needs its mapped images. Otherwise its flock, unless a task hangs with that.
std::optional<Descriptor> lock_if_unused(const Context& context, const std::string& id);

/// A broken migration, `pct unmount`, a backup and a killed monitor leave RBD images mapped, and
/// the next owner does not start beside such a client.
void unmap_images(const Context& context, const std::string& id,
                  const std::vector<domain::RbdImage>& images);

/// `pct migrate` holds the container's lock on this node for as long as its ssh waits for a lost
/// target. Pre: it has moved the file, so it has nothing left to do here.
void kill_container_migration(const Context& context, const std::string& id);

}  // namespace inquest::proxmox
