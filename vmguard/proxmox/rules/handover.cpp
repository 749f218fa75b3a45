#include "vmguard/proxmox/rules/handover.hpp"

#include "vmguard/proxmox/rules/locks.hpp"

namespace inquest::proxmox {
namespace {

/// A move waits this long for a lock or for corosync.
constexpr Duration hindrance_passes = std::chrono::seconds(5);
/// The lock of an earlier migration lasts until the guard has cleared it.
constexpr Duration own_lock_passes = std::chrono::seconds(15);

/// A task that lives may still move the file, so this looks for the task first.
bool has_stayed(const LocalGuest& guest) {
    if (guest.has_migration_task()) return false;
    const std::optional<GuestFile> file = guest.fresh_file();
    return file && file->is_here;
}

}  // namespace

bool is_move_requested(const Duty& duty, const std::string& to_node) {
    return duty.has_goal(wire::VmGoal::leave) && duty.vm->to_node == to_node;
}

bool may_await_cleanup(const Duty& duty, const std::string& to_node) {
    return is_move_requested(duty, to_node) || duty.has_goal(wire::VmGoal::stop);
}

std::optional<Error> move_hindrance(const GuestFile& file, const MoveTarget& target) {
    if (!file.is_quorate) return Error{"corosync has no quorum; see `pvecm status`"};
    if (!target.is_online)
        return Error{"corosync does not reach " + target.node + "; see `pvecm status`"};
    if (!file.is_here) return Error{"its file is not on this node"};
    if (!file.lock.empty()) return Error{"it is locked (" + file.lock + "); wait for that task"};
    return std::nullopt;
}

Duration hindrance_patience(const GuestFile& file) {
    return file.lock == "migrate" ? own_lock_passes : hindrance_passes;
}

bool is_migration_stuck(const LocalGuest& guest, const GuestFile& file, Duration waited) {
    if (waited < hindrance_passes || !file.is_here || file.lock != "migrate") return false;
    const Duty duty = guest.duty();
    return duty.has_goal(wire::VmGoal::leave) && !duty.vm->move.request.is_external &&
           guest.has_migration_task();
}

/// A shutdown needs no quorum, and the target then moves the VM's file with its own. It also clears
/// the lock of a task that has died, which this node cannot.
bool may_restart_without_quorum(const LocalGuest& guest, const GuestFile& file) {
    if (file.is_quorate || file.is_in_ha) return false;
    return file.lock == "migrate" || !is_locked_by_task(guest, file);
}

std::optional<vmguard::ActionError> begin_departure(LocalGuest& guest, const Departure& departure) {
    using vmguard::ActionError;
    const std::string status = guest.status();
    if (status.empty()) return ActionError{.message = "its QEMU does not answer"};
    if (status != "running" && status != "paused")
        return ActionError{.message = "QEMU cannot migrate in the state " + status +
                                      "; resume the VM first"};
    clear_departure(guest);
    if ((status == "paused" && !guest.set(Flag::paused_departure)) ||
        !guest.write(Flag::shared_departure, to_text(departure.task)) ||
        !guest.write(Flag::departure, std::to_string(departure.epoch) + " " + departure.target))
        return ActionError{.message = "/run is not writable",
                           .cause = FailedMove::Cause::cancelled};
    return std::nullopt;
}

void clear_departure(LocalGuest& guest) {
    for (const Flag flag : {Flag::departure, Flag::paused_departure, Flag::shared_departure})
        guest.clear(flag);
}

bool has_file_left(const LocalGuest& guest) {
    const std::string mark = guest.text(Flag::departure);
    return guest.is_filed_on(mark.substr(mark.find(' ') + 1));
}

bool complete_departure(LocalGuest& guest) {
    const std::string mark = guest.text(Flag::departure);
    if (!has_file_left(guest)) return false;
    if (guest.has_qemu() && (guest.status() != "postmigrate" || !guest.end_qemu())) return false;
    guest.write(Flag::departed, mark);
    guest.clear(Flag::interruption);
    guest.write_mark(mark);
    return true;
}

Settlement settle_migration(LocalGuest& guest) {
    if (!guest.has_qemu())
        return complete_departure(guest) ? Settlement::moved : Settlement::stayed;
    const bool has_stopped = guest.stop_copying();
    const std::string status = guest.status();
    if (!has_stopped || status.empty() || status == "finish-migrate") return Settlement::open;
    // All memory is at the target. Only /etc/pve knows whether qm has gone further.
    if (status == "postmigrate") {
        const std::optional<GuestFile> file = guest.fresh_file();
        if (!file) return Settlement::open;
        if (!file->is_here) {
            guest.end_qemu();
            return Settlement::open;
        }
    }
    const bool is_halted = status == "paused" || status == "postmigrate";
    if (is_halted && !guest.has(Flag::paused_departure)) guest.set(Flag::interruption);
    return Settlement::stayed;
}

std::optional<Error> refusal_to_resume(const LocalGuest& guest, const std::string& status) {
    // The source has finished when its kernel has the last bytes. `cont` would succeed too early.
    if (status == "inmigrate") return Error{"the last of its memory has not arrived yet"};
    if (status == "postmigrate" && !has_stayed(guest))
        return Error{"it may have run on the target of its migration"};
    return std::nullopt;
}

void note_resume(LocalGuest& guest) {
    for (const Flag flag : {Flag::arrival, Flag::interruption}) guest.clear(flag);
}

}  // namespace inquest::proxmox
