#include "vmguard/proxmox/rules/locks.hpp"

namespace inquest::proxmox {
namespace {

bool has_migration_lock(const GuestFile& file) { return file.is_here && file.lock == "migrate"; }

std::string unowned_lock_note(const GuestFile& file) { return "unowned " + lock_note(file); }

/// In a failover the guest is briefly unowned too, but its lock is then the last owner's.
bool is_lock_unowned(const Duty& duty, const GuestFile& file) {
    const bool has_no_owner = duty.has_goal(wire::VmGoal::unowned);
    if (has_no_owner && duty.vm->is_stopped) return true;
    return file.is_here && (has_no_owner || duty.has_goal(wire::VmGoal::foreign)) &&
           !duty.all->condemned && !duty.is_shutting_down;
}

std::optional<std::string> note_after_unowned(const LocalGuest& guest, const GuestFile& file) {
    // The receipt ends with the node's power-on or removal, and the note keeps what it has proven.
    if (is_stale(file) && !file.is_node_online) return lock_note(file);
    // Start has resumed the QEMU of a backup, so a fence precedes the next start after all.
    if (file.is_here && guest.duty().has_goal(wire::VmGoal::run) && guest.has_qemu() &&
        guest.status() == "running")
        return "";
    return std::nullopt;
}

}  // namespace

std::string lock_note(const GuestFile& file) {
    return file.node + " " + file.lock + " " + std::to_string(file.changed_seconds);
}

bool is_locked(const GuestFile& file) { return !file.lock.empty() && file.lock != "suspended"; }

/// A guest that was never completely created must not run. A migration has ended with its
/// ownership. `pct mount` needs no owner, but a node that keeps the mount without a lease is reset.
/// Any other task on an unowned guest outlasts its node's self-fencing. So does a rollback, which
/// stops the guest before it locks it.
bool is_stale(const GuestFile& file) {
    if (file.lock == "create") return false;
    if (file.lock == "migrate" || file.dead_lock == lock_note(file)) return true;
    if (file.lock == "mounted") return file.is_node_fenced;
    const bool is_unowned =
        file.was_stopped || file.lock == "rollback" || file.dead_lock == unowned_lock_note(file);
    return !file.is_node_online && (!is_unowned || file.has_node_lost_disks);
}

/// pmxcfs stamps a file by the clock of the node that writes it. That clock may be set forward
/// after a task has begun, so a lock that this boot has seen appear is never old.
std::optional<std::string> find_dead_lock(LocalGuest& guest, const GuestFile& file,
                                          std::int64_t booted_seconds) {
    if (!file.is_quorate || guest.has(Flag::seen_unlocked)) return std::nullopt;
    if (!file.is_here || !is_locked(file)) {
        guest.set(Flag::seen_unlocked);
        return std::nullopt;
    }
    const bool is_old = file.changed_seconds != 0 && file.changed_seconds < booted_seconds;
    if (!is_old || file.dead_lock == lock_note(file)) return std::nullopt;
    return lock_note(file);
}

std::optional<std::string> find_unowned_lock(const LocalGuest& guest, const GuestFile& file) {
    if (!file.is_quorate || !is_locked(file) || file.lock == "migrate") return std::nullopt;
    if (file.dead_lock == unowned_lock_note(file)) return note_after_unowned(guest, file);
    if (file.dead_lock == lock_note(file) || !is_lock_unowned(guest.duty(), file))
        return std::nullopt;
    return unowned_lock_note(file);
}

bool is_locked_by_task(const LocalGuest& guest, const GuestFile& file) {
    if (file.is_quorate || file.lock != "backup") return !file.lock.empty();
    return guest.has_backup_task();
}

bool needs_repair(const LocalGuest& guest, const GuestFile& file) {
    using Goal = wire::VmGoal;
    const bool has_lock = has_migration_lock(file);
    if ((!has_lock && !guest.has(Flag::unfiled)) || !file.is_quorate) return false;
    const Duty duty = guest.duty();
    const bool runs_here =
        (duty.has_goal(Goal::run) || duty.has_goal(Goal::leave)) && guest.has_qemu();
    // `inquest vm stop` may have ended its migration, whose lock would refuse the next Start.
    const bool is_stopped_vm = has_lock && !file.is_container && duty.has_goal(Goal::unowned);
    return (runs_here || is_stopped_vm) && !guest.has(Flag::departure) &&
           guest.activity() != Activity::task;
}

Duration repair_delay(const GuestFile& file) {
    return std::chrono::seconds(has_migration_lock(file) ? 5 : 1);
}

}  // namespace inquest::proxmox
