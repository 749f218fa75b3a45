// The names under which Proxmox VE keeps its two kinds of guest.
#pragma once

#include "vmguard/domain/restart_reason.hpp"

namespace inquest::proxmox {

struct GuestKind {
    const char* tool;      ///< it has `start`, `set` and `unlock`
    const char* folder;    ///< below /etc/pve/nodes/NODE
    const char* ha_type;   ///< in the names of ha-manager's resources
    const char* name_key;  ///< in the guest's file
    /// The file that a task locks has these around the ID.
    const char* lock_prefix;
    const char* lock_suffix;
    /// Why only a restart can move such a guest; null: it can migrate live.
    const char* restart_reason;
    bool needs_quorum;  ///< even Proxmox's Perl interface does not start it without corosync's
};

inline constexpr GuestKind vm_kind{.tool = "qm",
                                   .folder = "qemu-server",
                                   .ha_type = "vm",
                                   .name_key = "name",
                                   .lock_prefix = "/run/lock/qemu-server/lock-",
                                   .lock_suffix = ".conf",
                                   .restart_reason = nullptr,
                                   .needs_quorum = false};

inline constexpr GuestKind container_kind{.tool = "pct",
                                          .folder = "lxc",
                                          .ha_type = "ct",
                                          .name_key = "hostname",
                                          .lock_prefix = "/run/lock/lxc/pve-config-",
                                          .lock_suffix = ".lock",
                                          .restart_reason = domain::container_restart_reason,
                                          .needs_quorum = true};

}  // namespace inquest::proxmox
