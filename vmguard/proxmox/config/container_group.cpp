#include "vmguard/proxmox/config/container_group.hpp"

#include "heartbeat/base/files/reading.hpp"

namespace inquest::proxmox {

/// Proxmox VE 8 can still boot with the hybrid layout.
std::filesystem::path container_groups() {
    for (const std::filesystem::path root : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
        if (std::error_code ignored; std::filesystem::exists(root / "cgroup.controllers", ignored))
            return root / "lxc";
    }
    return {};
}

bool has_container_processes(const std::string& id) {
    const std::filesystem::path groups = container_groups();
    if (groups.empty()) return false;
    // Without a free descriptor, open() fails before it looks for the file.
    if (std::error_code error; !std::filesystem::exists(groups / id, error) && !error) return false;
    const auto events = files::read_start(groups / id / "cgroup.events");
    if (events) return events->find("populated 0") == std::string::npos;
    // The second is the error of a group that is being removed.
    return events.error() != std::errc::no_such_file_or_directory &&
           events.error() != std::errc::no_such_device;
}

}  // namespace inquest::proxmox
