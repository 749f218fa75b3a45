// Finds out which disk a source of a domain leads to on this node.
#pragma once

#include "vmguard/domain/identity.hpp"

#include <cstdint>
#include <istream>
#include <string>
#include <vector>

namespace inquest::storage {

/// Waits for the storage of that source, and for no other.
domain::Identity identify(const domain::Source& source);

struct MountedStorage {
    std::string name;                      ///< `nfs:192.0.2.9:/vms`; empty where it is not mounted
    std::vector<std::string> all_names{};  ///< as Identity::storage_names
};

/// The shared file system that has the device `numbers` in a table like /proc/self/mountinfo. It is
/// named after the mount `mount_id`, or after its first mount if the table lacks that one.
MountedStorage mounted_storage(std::istream& mounts, const std::string& numbers,
                               std::uint64_t mount_id);

}  // namespace inquest::storage
