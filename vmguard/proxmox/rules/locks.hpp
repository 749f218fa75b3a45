// The word after `lock:` in a guest's file outlives its task. These rules tell when it is stale.
//
// The word does not name the boot that wrote it, and a node that was reset may be back before its
// guests are recovered. That node's guard then leaves a note in /etc/pve about each lock that is
// older than its own boot. The note fits no later lock.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::proxmox {

/// `qm start` resumes a hibernated VM in spite of its lock, and needs that lock to do so.
bool is_locked(const GuestFile& file);

/// The note that declares this very lock dead.
std::string lock_note(const GuestFile& file);

/// True if the guest's owner may remove the lock for a start.
bool is_stale(const GuestFile& file);

/// The note to write, if an earlier boot of this node has left the lock. Call it for every current
/// reading. `booted_seconds`: when this boot began, by the clock of day.
std::optional<std::string> find_dead_lock(LocalGuest& guest, const GuestFile& file,
                                          std::int64_t booted_seconds);

/// The note to write if find_dead_lock() has none, and the task's node does not own the guest, as
/// in a stopped VM's rollback. No fence precedes the next start, so the lock must hold even
/// after corosync has lost that node.
std::optional<std::string> find_unowned_lock(const LocalGuest& guest, const GuestFile& file);

/// True if the file has a lock. Without corosync's quorum a backup that has failed cannot clear its
/// lock, so that one counts only while vzdump runs on this node.
bool is_locked_by_task(const LocalGuest& guest, const GuestFile& file);

/// True if a migration has left its lock behind, or the file has yet to follow a start without a
/// quorum. The guard fetches and unlocks the file once that has lasted for repair_delay().
bool needs_repair(const LocalGuest& guest, const GuestFile& file);
Duration repair_delay(const GuestFile& file);

}  // namespace inquest::proxmox
