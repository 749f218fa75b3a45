// Names the storage of a file or a device without a call to that storage, which may hang.
#pragma once

#include <cstdint>
#include <filesystem>
#include <istream>
#include <string>

namespace inquest::storage {

struct NamedStorage {
    /// The mount point of a file, the folder of a logical volume, or the path of any other device.
    std::string name;
    bool is_on_san = false;   ///< a device, or a cluster file system on one
    std::uint32_t mount = 0;  ///< the kernel's ID of that mount
};

/// `mounts`: a table like /proc/self/mountinfo. Symbolic links count on local file systems only.
NamedStorage name_storage(const std::filesystem::path& path, std::istream& mounts);

}  // namespace inquest::storage
