// What a block device or a volume group answers when it is asked which one it is.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace inquest::evidence {

struct DeviceNames {
    std::vector<std::string> names;  ///< any of them identifies it; empty: it has none
    bool is_local = false;           ///< they hold only under the running kernel
};

/// `sys`: where sysfs is mounted.
DeviceNames device_names(const std::filesystem::path& sys, dev_t device);

/// By the devices below the group, because its volumes are active only on their VMs' nodes. Nothing
/// if LVM does not find the group. An answer is reused for a few seconds.
std::optional<DeviceNames> volume_group_names(const std::string& group);

}  // namespace inquest::evidence
