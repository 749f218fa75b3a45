// The answers to the hook. A guarded VM starts only by a permit (permit.hpp).
#include "heartbeat/base/shell_word.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <optional>

namespace inquest::vmguard {
namespace {

/// The source writes the epoch into the running domain's metadata, which migrates with it. A start
/// from the destination's own definition has no epoch. A start from a copy of the source's XML has
/// no nonce, which the `migrate` hook adds (hook_question.hpp).
bool is_awaited_migration(const HookRequest& request, const wire::DesiredVm& desired) {
    return desired.goal == wire::VmGoal::arrive && request.migration_epoch == desired.epoch &&
           request.nonce != 0 &&
           (!request.needs_co_owner || desired.sharing == wire::Sharing::shared);
}

/// Why every start of the VM is refused here; nothing if this node may run it.
std::optional<Error> refusal_to_start(const LocalVm& vm, const HostContext& host) {
    if (!vm.desired) return Error{"this node's ledger does not know it"};
    const wire::DesiredVm& desired = *vm.desired;
    if (vm.is_desired_stale()) return Error{"this node's ledger lags: try again in a moment"};
    if (vm.may_have_writes_in_flight() && desired.goal == wire::VmGoal::arrive)
        return Error{vm.writes.reason()};
    switch (desired.goal) {
        case wire::VmGoal::foreign:
            return Error{desired.owner.empty() ? "this node has lost it"
                                               : desired.owner + " owns it"};
        case wire::VmGoal::unowned:
            return Error{desired.start_obstacle.empty()
                             ? "no node owns it: see inquest vm start"
                             : "this node cannot run it yet: " + desired.start_obstacle};
        case wire::VmGoal::stop: return Error{"it is to stay stopped: see inquest vm start"};
        case wire::VmGoal::leave: return Error{"it moves to another node"};
        case wire::VmGoal::arrive:
            if (desired.sharing == wire::Sharing::recalled || vm.is_ending(desired.ownership_index))
                return Error{"its last migration to this node is not settled yet"};
            if (host.condemned) return Error{"this node is condemned"};
            if (host.leased) return std::nullopt;
            return Error{"this node has no lease"};
        case wire::VmGoal::run: break;
    }
    if (vm.is_shared()) return Error{"its last migration is not settled yet"};
    if (vm.is_ending(desired.ownership_index)) return Error{"this node has released it"};
    if (host.condemned) return Error{"this node is condemned"};
    if (!host.leased) return Error{"this node has no lease"};
    if (host.shutdown_began && !vm.pending.has(VmAction::start))
        return Error{"this node is shutting down"};
    return std::nullopt;
}

/// True if the hypervisor itself restarts a VM that this node owns: for a snapshot revert, or to
/// restore memory that was saved under this ownership.
bool continues_own_vm(const LocalVm& vm, const HostContext& host) {
    if (!host.is_responsive || !host.has_daemon || vm.pending.may_change_state()) return false;
    const auto* running = vm.in<phase::Running>();
    const auto* waiting = vm.in<phase::Waiting>();
    const bool may_revert =
        (running != nullptr && running->is_confirmed && vm.is_state_fresh()) ||
        (waiting != nullptr && waiting->reason == phase::Waiting::Reason::revert);
    return vm.in<phase::Saved>() != nullptr || (may_revert && host.driver.reverts_by_start());
}

/// The guard's own start also triggers the `restore` hook, while its permit is still unused.
bool may_restore(const LocalVm& vm, const HostContext& host, bool has_permit) {
    if (refusal_to_start(vm, host) || vm.desired->goal != wire::VmGoal::run) return false;
    const auto* starting = vm.in<phase::Starting>();
    return vm.in<phase::Saved>() != nullptr ||
           (starting != nullptr && starting->restores && has_permit);
}

}  // namespace

std::optional<Error> Reconciler::answer(const HookRequest& request, const Clocks& now) {
    const auto found = entries_.find(request.uuid);
    if (auto refusal = unguard_refusal(request.uuid)) return refusal;
    const bool is_desired = found != entries_.end() && found->second.vm.desired;
    // The list of guarded VMs counts until the first DesiredState.
    const bool is_guarded =
        request.marked || is_desired || (request.is_in_guarded_list && !desired_);
    if (!is_guarded) return std::nullopt;
    switch (request.operation) {
        case HookRequest::Operation::migrate:
            if (shutdown_busy_at_) return Error{"this node is shutting down"};
            if (!has_daemon_) return Error{"inquestd does not run here"};
            if (!is_desired || !is_awaited_migration(request, *found->second.vm.desired))
                return Error{"only inquest vm move migrates it"};
            found->second.vm.copy_permitted_at = now.now;
            found->second.permit =
                Permit(Permit::Operation::incoming_migration,
                       found->second.vm.desired->ownership_index, now.now, request.nonce);
            return std::nullopt;
        case HookRequest::Operation::restore:
            if (is_desired &&
                may_restore(found->second.vm, host_context(now),
                            found->second.permit.is_unused() && !request.precedes_own_start))
                return std::nullopt;
            // The VM may have written to its disks since the save.
            return Error{"its disks may have changed since its memory was saved"};
        case HookRequest::Operation::backup:
            if (has_daemon_ && is_desired) return admit_backup(found->second.vm, now);
            return Error{"inquestd has not said whose it is: see `inquest status`"};
        case HookRequest::Operation::prepare: break;
    }
    if (!desired_) return Error{"inquestd has not said yet whose it is: see `inquest status`"};
    if (!is_desired)
        return Error{
            "this node's ledger does not know it; if it is a clone, or no longer guarded: " +
            driver_->unmark_command()};
    return admit(found->second, request, now);
}

/// Proxmox's Start resumes the QEMU of a backup without a hook, so from level 5 on it needs an
/// owner.
std::optional<Error> Reconciler::admit_backup(LocalVm& vm, const Clocks& now) {
    const wire::DesiredVm& desired = *vm.desired;
    if (desired.goal != wire::VmGoal::unowned && !desired.is_claimed)
        return Error{"it is not stopped: back it up in snapshot mode, or after inquest vm stop"};
    if (desired_->level < 5) return std::nullopt;
    if (std::string doubt = examinations_.doubt_on_disks(vm.uuid); !doubt.empty())
        return Error{std::move(doubt)};
    vm.backup_asked = now.now;
    const HostContext host = host_context(now);
    if (!desired.is_claimed || vm.is_desired_stale() || vm.is_ending(desired.ownership_index))
        return Error{"this node must own it for its backup: see `inquest explain " +
                     shell_name(vm.name) + "`"};
    if (!host.leased || host.condemned || host.shutdown_began)
        return Error{"this node has no lease, or is shutting down"};
    vm.changed = now.now;
    vm.writes.mark_in_flight();
    return std::nullopt;
}

/// libvirt asks twice for a VM that migrates in: `migrate`, then `prepare`. A start asks only the
/// second. A start that is refused leaves the permit to the operation that it was given for.
std::optional<Error> Reconciler::admit(Entry& entry, const HookRequest& request,
                                       const Clocks& now) {
    const HostContext host = host_context(now);
    if (auto refusal = refusal_to_start(entry.vm, host)) return refusal;
    const wire::DesiredVm& desired = *entry.vm.desired;
    if (desired.goal == wire::VmGoal::arrive) {
        const bool is_admitted = is_awaited_migration(request, desired) &&
                                 entry.permit.use(Permit::Operation::incoming_migration,
                                                  desired.ownership_index, now.now, request.nonce);
        // A co-owner must not release the VM by a listing from before this start.
        if (is_admitted && desired.sharing == wire::Sharing::shared) entry.vm.changed = now.now;
        if (is_admitted) {
            entry.vm.copy_permitted_at = now.now;
            return std::nullopt;
        }
        return Error{desired.owner + " owns it"};
    }
    if (continues_own_vm(entry.vm, host)) {
        // The memory may be from an earlier boot, when the disks' names led elsewhere.
        const bool restores = entry.vm.in<phase::Saved>() != nullptr && desired.has_memory;
        std::string doubt = restores ? examinations_.doubt_on_disks(entry.vm.uuid) : "";
        if (!doubt.empty()) return Error{std::move(doubt)};
        entry.vm.apply(event::Started{});
        entry.vm.changed = now.now;
        entry.vm.writes.mark_in_flight();
        return std::nullopt;
    }
    if (!entry.vm.pending.has(VmAction::start)) {
        const std::string why = decide_on(entry, host).why;
        return Error{"inquest starts it by itself" + (why.empty() ? "" : ": " + why)};
    }
    const bool is_own_start =
        !request.precedes_own_start &&
        entry.permit.use(Permit::Operation::own_start, desired.ownership_index, now.now);
    if (is_own_start) return std::nullopt;
    return Error{"inquest is starting it already"};
}

}  // namespace inquest::vmguard
