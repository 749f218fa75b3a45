// Finds out whether this node's kernel can still write to a container's volumes.
//
// A mount outlives the container in any mount namespace that has copied it, and a lazy unmount
// hides it from all mount tables. So these tests ask the devices instead.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/disks.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace inquest::proxmox {

/// As in Assessment::mounts.
using Volumes = std::set<domain::Source>;

/// Why the kernel may still write to the volume; nothing if it cannot. Flushes the page cache, and
/// blocks for as long as the storage hangs. `root`: of the tree with sys and dev.
std::optional<Error> check_unmounted(const domain::Source& volume,
                                     const std::filesystem::path& root = "/");

/// The devices through which this node has mapped RBD images, by the images' names.
using MappedImages = std::map<std::string, std::set<std::string>>;
MappedImages mapped_images(const std::filesystem::path& root = "/");

/// The volumes that a container has had since they were last found unmounted. Its file may have
/// lost one by then, or be unreadable. The record outlives the guard, and no boot.
Volumes recorded_volumes(const std::string& id);
void record_volumes(const std::string& id, Volumes volumes);
void forget_volumes(const std::string& id);

/// The format of that record. Pure.
Volumes parse_volumes(const std::string& text);
std::string volumes_text(const Volumes& volumes);

}  // namespace inquest::proxmox
