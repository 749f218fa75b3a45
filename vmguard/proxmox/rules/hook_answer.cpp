#include "vmguard/proxmox/rules/hook_answer.hpp"

#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <string>

namespace inquest::proxmox {
namespace {

using vmguard::HookRequest;

Error keep_waiting(const std::string& why) { return {std::string(vmguard::wait_lead) + why}; }

/// Keeps an incoming migration in the hook until this node is the VM's co-owner. Nothing: the rules
/// decide now.
std::optional<Error> await_offer(const LocalGuest& guest, const Duty& duty) {
    if (!duty.all) return keep_waiting("inquestd has not answered the guard yet");
    const wire::DesiredVm* desired = duty.vm;
    if (desired == nullptr || duty.is_shutting_down) return std::nullopt;
    if (!duty.has_lease) return Error{"this node has no lease: see `inquest status`"};
    if (desired->is_stopped) return Error{"it is to stay stopped: see inquest vm start"};
    // The hook waits under the VM's lock, which this node's own start needs.
    if (desired->goal == wire::VmGoal::run || desired->goal == wire::VmGoal::unowned)
        return Error{"it no longer runs on the source of this migration"};
    if (desired->goal == wire::VmGoal::foreign)
        return Error{std::string(vmguard::request_lead) + duty.all->node};
    // An offer is for one migration: its recall would end the copy of the next.
    const bool is_used = desired->sharing == wire::Sharing::shared && !guest.has(Flag::admission) &&
                         guest.text(Flag::arrival) == std::to_string(desired->epoch);
    if (is_used || desired->goal != wire::VmGoal::arrive ||
        desired->sharing == wire::Sharing::recalled)
        return keep_waiting("its last migration is not settled yet");
    if (desired->sharing == wire::Sharing::shared) return std::nullopt;
    return keep_waiting("inquest-guardd on " + desired->owner + " has not agreed to the migration");
}

/// The hook has seen that this very start waits for the VM's memory.
HookAnswer admit_migration(LocalGuest& guest, HookRequest question,
                           const vmguard::Hypervisor::Rules& rules) {
    const Duty duty = guest.duty();
    if (const auto waits = await_offer(guest, duty)) return {waits};
    question.migration_epoch = duty.vm == nullptr ? 0 : duty.vm->epoch;
    question.nonce = 1;
    question.needs_co_owner = true;
    std::optional<Error> why = rules(question);
    question.operation = HookRequest::Operation::prepare;
    if (!why) why = rules(question);
    if (why || duty.vm == nullptr) return {why};
    if (!record_arrival(guest, duty.vm->epoch) || !guest.write(Flag::permit, incoming_start))
        return {Error{"a QEMU of it is here, or /run is not writable"}};
    return {.permit = incoming_start};
}

/// Turns the refusal of a waiting start into a provisional one (hook_question.hpp), if the guest
/// may yet start here.
Error defer(const LocalGuest& guest, const HookRequest& question, Error refusal) {
    using Goal = wire::VmGoal;
    const Duty duty = guest.duty();
    const auto task = guest.waiting_task();
    if (!task || duty.is_shutting_down) return refusal;
    // A guard that has just started knows no owners yet.
    if (!duty.all) return keep_waiting(refusal.message);
    if (duty.vm == nullptr) return refusal;
    if (vmguard::may_inherit(*duty.vm))
        return keep_waiting(duty.vm->owner + " has not released it yet");
    const bool is_migration = task->kind == TaskRecord::Kind::migration;
    if (is_migration && duty.vm->is_stopped) return {"it was stopped during its migration"};
    const bool is_off = duty.vm->goal == Goal::stop || duty.vm->goal == Goal::unowned;
    const bool is_elsewhere = !is_off && duty.vm->goal != Goal::run;
    if ((is_elsewhere && !is_migration) || guest.last_file().is_in_ha) return refusal;
    if (!duty.has_lease) return {"this node has no lease: see `inquest status`"};
    const std::string request(vmguard::request_lead);
    if (is_elsewhere) return {request + std::string(move_lead) + duty.all->node};
    if (is_off && task->kind != TaskRecord::Kind::automatic) return {request + duty.all->node};
    // The backup of a stopped VM is admitted as soon as its release and its claim are committed.
    if (is_off && question.operation != HookRequest::Operation::backup) return refusal;
    return keep_waiting(refusal.message);
}

}  // namespace

HookAnswer answer_hook(LocalGuest& guest, const HookRequest& question,
                       const vmguard::Hypervisor::Rules& rules) {
    const bool is_backup = question.operation == HookRequest::Operation::backup;
    const bool is_migration = question.operation == HookRequest::Operation::migrate;
    HookRequest asked = question;
    if (guest.text(Flag::permit) == own_start && !is_migration) {
        asked.operation = HookRequest::Operation::prepare;
        const std::optional<Error> why = rules(asked);
        if (!why && (is_backup || guest.last_file().lock == "backup"))
            guest.set(Flag::restarting_backup);
        return {why};
    }
    asked.precedes_own_start = true;
    if (is_migration) return admit_migration(guest, asked, rules);
    if (const auto why = rules(asked)) return {defer(guest, question, *why)};
    guest.clear(Flag::restarting_backup);
    if (is_backup && guest.write(Flag::permit, backup_start)) return {.permit = backup_start};
    return {};
}

bool may_arrive(const Duty& duty) {
    return duty.has_goal(wire::VmGoal::arrive) && !duty.all->condemned &&
           duty.vm->sharing == wire::Sharing::shared;
}

/// A copy that is here already keeps the epoch under which it came.
bool record_arrival(LocalGuest& guest, std::uint64_t epoch) {
    return !guest.has_qemu() && guest.write(Flag::arrival, std::to_string(epoch)) &&
           guest.set(Flag::admission);
}

}  // namespace inquest::proxmox
