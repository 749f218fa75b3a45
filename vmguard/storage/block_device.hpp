// The identity of a block device, from sysfs (Linux, Documentation/ABI/stable/sysfs-block).
#pragma once

#include "vmguard/domain/identity.hpp"

#include <filesystem>
#include <string>

namespace inquest::storage {

/// `numbers`: `8:16`. `sys`: where sysfs is mounted.
domain::Identity device_identity(const std::filesystem::path& sys, const std::string& numbers);

/// A name for a device that holds under the running kernel alone: `local:5f1c9d4e:8:16`.
std::string local_name(const std::string& numbers);

/// True if the device surely belongs to this machine alone: it lies on SATA, USB or PCIe disks, or
/// in a ZFS pool. A SAS or RAID controller may lead to a shared enclosure.
bool is_built_in(const std::filesystem::path& sys, const std::string& numbers);

}  // namespace inquest::storage
