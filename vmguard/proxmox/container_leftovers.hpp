// Removes what a container has left on a node that it no longer runs on, where that would block a
// start.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>

namespace inquest::proxmox {

/// `pct unmount`, a backup and a killed monitor leave RBD images mapped, and the next owner does
/// not start beside such a client. The kernel refuses to unmap an image that is in use.
void unmap_images(const Context& context, const Survey& cluster, const std::string& id);

/// `pct migrate` holds the container's lock on this node for as long as its ssh waits for a lost
/// target. Pre: it has moved the file, so it has nothing left to do here.
void kill_container_migration(const Context& context, const std::string& id);

}  // namespace inquest::proxmox
