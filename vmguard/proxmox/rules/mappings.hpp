// Whether a guest still needs the RBD images that this node's kernel has mapped for it.
//
// The kernel refuses to unmap an open device. But Proxmox VE maps all volumes first, and may open
// the last one hours later, as in a clone.
#pragma once

#include "vmguard/proxmox/rules/locks.hpp"

namespace inquest::proxmox {

/// A console, such as `vncproxy`, uses no volume and may stay open for days.
inline bool is_worker_of(const std::string& title, const std::string& id) {
    return title.starts_with("task UPID:") && title.find(":" + id + ":") != std::string::npos &&
           title.find("proxy:" + id + ":") == std::string::npos;
}

struct MappingUse {
    bool has_task = false;  ///< one holds the guest's flock, or is_worker_of() it
    bool has_permit = false;
    bool has_process = false;
    bool is_file_recent = false;
    GuestFile file{};
    Duty duty{};
};

inline bool needs_mappings(const MappingUse& use) {
    if (use.has_process || use.has_permit) return true;
    // A backup and `pct mount` show only by the lock in the file.
    if (use.is_file_recent && use.file.is_quorate)
        return use.has_task || (use.file.is_here && is_locked(use.file) && !is_stale(use.file));
    // Without /etc/pve a task may hang for ever, which must not veto another node's start. A node
    // without a lease does not learn of the next owner.
    return use.has_task && use.duty.has_lease && !use.duty.has_goal(wire::VmGoal::foreign);
}

}  // namespace inquest::proxmox
