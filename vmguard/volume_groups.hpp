// Shows that a node could read a logical volume which is not active there.
//
// Proxmox VE activates a volume of shared LVM only on the VM's node. The other nodes read the
// physical volumes of its group instead.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/disk_read.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// `san` for /dev/san/vm-101-disk-0; empty for any other path.
std::string volume_group_of(const std::string& path);

/// The output of `pvs`, with one name of a group and of a device in each line.
std::string list_physical_volumes();

/// Any thread may use it.
class VolumeGroups {
 public:
    using List = std::function<std::string()>;
    using Read = std::function<domain::DiskRead(const std::string& path)>;
    VolumeGroups(List list, Read read) : list_(std::move(list)), read_(std::move(read)) {}

    /// Reads the volume, or, if it is missing, each physical volume of its group.
    domain::DiskRead read(const std::string& path, Instant now);

 private:
    std::vector<std::string> devices_of(const std::string& group, Instant now);

    const List list_;
    const Read read_;
    std::mutex mutex_;
    std::map<std::string, std::vector<std::string>> devices_;  ///< by group
    Instant next_listing_;
};

}  // namespace inquest::vmguard
