// Checks that no write of a VM is still on its way, after its QEMU process has ended.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/pending_write.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::writes {

/// Returns why a write may still land, or nothing if none can. `recorded` is the stronger evidence.
/// Disks of the definition that it lacks are checked by path, though a device may have no path.
///
/// Blocks for as long as the storage hangs, and otherwise for less than a second.
std::optional<domain::PendingWrite> pending_writes(const OpenDisks& recorded,
                                                   const std::vector<domain::Disk>& defined);

}  // namespace inquest::writes
