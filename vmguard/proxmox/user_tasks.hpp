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

/// True if the guest's file has a lock. Without corosync's quorum a backup that has failed cannot
/// clear its lock, so that one counts only while vzdump runs on this node.
bool is_locked_by_task(const Survey& cluster, const std::string& id);

/// The task whose start waits in the hook now.
std::optional<TaskRecord> waiting_start(const std::string& id);

/// Forgets the announced stop of a guest that has outlived that task, as after a timeout.
void forget_failed_stop(const std::string& id);

/// Sets `end` and `ended_by` of a VM that is off, if Proxmox VE has ended it.
void add_announced_end(const Keys& settings, vmguard::ListedVm& vm);

/// Turns the refusal of a waiting start into a provisional one (hook_question.hpp), if the VM may
/// yet start here.
Error defer(const Context& context, const vmguard::HookRequest& question, Error refusal);

/// Waits a while for the `qm cleanup` of the VM's last QEMU, which would otherwise find the next
/// one, and hold the VM's lock for 30 s.
void await_cleanup(const std::string& id);

}  // namespace inquest::proxmox
