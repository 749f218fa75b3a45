// The starts and stops that Proxmox VE makes by itself: its buttons, reboots and backups.
//
// A stop needs no consent. The hook records it, and the guard reports it once QEMU has ended. A
// start waits in the hook until the rules start the VM; it then gets the permit in place of the
// guard's own `qm start`. So it passes every check that any other start passes.
#pragma once

#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

inline constexpr Flags announced_stops(stop_records);
inline constexpr Flags backup_stops(stopping_backups);

/// True from a backup's stop of a container until its start, or until that backup has ended.
bool is_stopped_by_backup(const std::string& id);

/// True while vzdump runs on this node.
bool is_backup_running();

/// The task whose start waits in the hook now.
std::optional<TaskRecord> waiting_start(const std::string& id);

/// Waits a while for the `qm cleanup` of the VM's last QEMU, which would otherwise find the next
/// one, and hold the VM's lock for 30 s. False: it did not have to wait.
bool await_cleanup(const std::string& id);

}  // namespace inquest::proxmox
