// Judges the io_uring disks of a dead QEMU that may have no lock: the guard could not lend one, or
// has not seen them open.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/pending_write.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <filesystem>
#include <optional>
#include <vector>

namespace inquest::writes {

/// Why a write to such a disk may still land. May wait for storage. `root` has /proc, /sys and
/// /dev. Pre: each recorded disk has passed its own check.
std::optional<domain::PendingWrite> unlocked_writes(const OpenDisks& recorded,
                                                    const std::vector<domain::Disk>& defined,
                                                    const std::filesystem::path& root = "/");

}  // namespace inquest::writes
