// Shows that a node could read a logical volume which is not active there.
//
// Proxmox VE activates a volume of shared LVM only on the VM's node. The other nodes read the
// physical volumes of its group instead, and among them the block that the owner reads: an error
// there would meet the VM on every node.
#pragma once

#include "vmguard/domain/disk_read.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

namespace inquest::vmguard {

/// `san` for /dev/san/vm-101-disk-0; empty for any other path.
std::string volume_group_of(const std::string& path);

/// The output of `pvs`, with one segment of a device in each line. It reads every block device of
/// the node, and may hang on one that no guarded VM uses.
std::string list_physical_volumes();

/// Any thread may use it.
class VolumeGroups {
 public:
    using Read = std::function<domain::DiskRead(const std::string& path, std::uint64_t offset)>;
    explicit VolumeGroups(Read read) : read_(std::move(read)) {}

    /// A group that the listing lacks keeps its devices, whose reads then fail.
    void update_from(const std::string& listing);
    /// Reads the volume, or, if it is missing, each physical volume of its group.
    domain::DiskRead read(const std::string& path);

 private:
    using Offsets = std::map<std::string, std::uint64_t>;
    /// For each device: where the volumes that begin on it do so, by their paths.
    using Devices = std::map<std::string, Offsets>;

    /// The block to read of each device in the volume's group.
    Offsets blocks_for(const std::string& path);

    const Read read_;
    std::mutex mutex_;
    std::map<std::string, Devices> devices_;  ///< by group
};

}  // namespace inquest::vmguard
