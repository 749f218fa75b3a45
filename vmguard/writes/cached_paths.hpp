// The paths of a guest's extra disks, whose cache is written out after its end. On Proxmox VE a new
// guard has no other way to learn of one that was deleted from the running guest's file.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/disks.hpp"

#include <filesystem>
#include <optional>
#include <vector>

namespace inquest::writes {

/// Adds to the record. Returns the error, if any.
std::optional<Error> record_cached_paths(const std::filesystem::path& record,
                                         const std::vector<domain::Disk>& disks);
/// `disks`, and one for each recorded path that they lack. Nothing if the record cannot be read.
std::optional<std::vector<domain::Disk>> with_cached_paths(const std::filesystem::path& record,
                                                           std::vector<domain::Disk> disks);

}  // namespace inquest::writes
