#include "vmguard/proxmox/rules/starts.hpp"

#include "vmguard/proxmox/config/guest_kind.hpp"
#include "vmguard/proxmox/rules/locks.hpp"

namespace inquest::proxmox {
namespace {

using vmguard::ActionError;

/// A copy that was handed over under this epoch is outdated from this start on.
bool drops_mark(LocalGuest& guest, const GuestFile& file, std::uint64_t epoch) {
    const std::optional<std::string> mark = guest.mark();
    if (!mark) return false;
    return !mark->starts_with(std::to_string(epoch) + " ") ||
           (file.is_quorate && guest.remove_mark());
}

std::string lock_advice(const std::string& id, const GuestFile& file) {
    if (!file.is_node_online && file.lock != "create")
        return "locked (" + file.lock + ") on " + file.node +
               ", which corosync has lost; fence that node, or see docs/reference/proxmox.md";
    return "locked (" + file.lock + "); if no task runs, `" +
           (file.is_container ? container_kind : vm_kind).tool +
           (file.lock == "mounted" ? " unmount " : " unlock ") + id + "` on " + file.node;
}

}  // namespace

StartWay way_to_start(const QuorumFacts& facts) {
    if (facts.is_quorate) return StartWay::ordinary;
    if (facts.may_lower_votes && facts.are_missing_nodes_off) return StartWay::lower_votes;
    return facts.may_start_in_place ? StartWay::in_place : StartWay::none;
}

std::string start_blocker_of(StartWay way) {
    if (way != StartWay::none) return "";
    return "corosync has no quorum, so Proxmox VE starts nothing: see `pvecm status` and "
           "docs/reference/proxmox.md";
}

bool is_start_wanted(const Duty& duty) {
    return duty.has_goal(wire::VmGoal::run) && !duty.all->condemned;
}

std::optional<ActionError> prepare_start(LocalGuest& guest, const std::string& id,
                                         const GuestFile& file,
                                         const std::optional<TaskRecord>& task) {
    // Proxmox VE has judged the lock for a start that waits.
    if (!task && is_locked(file) && !is_stale(file))
        return ActionError{ActionError::Kind::locked, lock_advice(id, file)};
    const Duty duty = guest.duty();
    if (!is_start_wanted(duty))
        return ActionError{ActionError::Kind::unanswered, "it is no longer this node's to start"};
    if (guest.has(Flag::departure) || !drops_mark(guest, file, duty.vm->epoch))
        return ActionError{ActionError::Kind::unanswered, "its last move is not cleared up"};
    return std::nullopt;
}

bool may_migration_linger(const LocalGuest& guest) {
    if (guest.has(Flag::departed)) return true;
    return guest.activity() == Activity::task && guest.has_migration_task();
}

std::optional<ActionError> give_permit(LocalGuest& guest) {
    if (!is_start_wanted(guest.duty()))
        return ActionError{ActionError::Kind::unanswered, "it has no permit to start"};
    for (const Flag flag : {Flag::announced_stop, Flag::restarting_backup}) guest.clear(flag);
    // A failed start lets the ledger try another node.
    if (!guest.write(Flag::permit, own_start))
        return ActionError{ActionError::Kind::failed, "its permit cannot be written to /run"};
    for (const Flag flag : {Flag::interruption, Flag::departed}) guest.clear(flag);
    return std::nullopt;
}

ActionError::Kind start_error_kind(const std::string& output) {
    const auto says = [&](const char* words) { return output.find(words) != std::string::npos; };
    if (says("no quorum") || says("inquest: ")) return ActionError::Kind::unanswered;
    const bool is_in_use =
        says("\"write\" lock") || says(" is locked (") || says("can't lock file");
    return is_in_use ? ActionError::Kind::locked : ActionError::Kind::failed;
}

void revoke_permit(LocalGuest& guest, const std::string& permit) {
    if (permit == own_start) guest.set(Flag::orphan);
    guest.clear(Flag::permit);
}

}  // namespace inquest::proxmox
