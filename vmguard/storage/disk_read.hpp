// Tests whether the storage of a disk answers on this node.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/disk_read.hpp"
#include "vmguard/domain/disks.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::storage {

/// Reads one block past the cache from a shared file, a device with a WWN or a volume on one.
/// It opens no other source: to open a DRBD device, say, can change its role.
/// Returns the error message for a failure of the storage, and nothing for any other result.
std::optional<Error> read_error(const domain::Source& source);

/// The same for a storage probe, which reads the block at `offset` bytes.
domain::DiskRead read_disk(const std::string& path, std::uint64_t offset = 0);

/// False for a disk that the storage probes leave out: one on DRBD, a folder, and one that QEMU
/// reaches by another protocol than RBD. A device that this node lacks counts as probed.
bool is_probed(const domain::Disk& disk);

/// False for an errno that a healthy storage gives too: a missing file, a reservation, a lock.
bool is_storage_failure(int error);

/// A storage that no longer has the disk, or refuses it to this node, refuses the writes too. After
/// a timeout or an I/O error nothing is known.
bool is_refusal(int error);

}  // namespace inquest::storage
