// Turns the hypervisor's listings and results into the events of a VM's state machine, and reports
// the failures and the actions of people among them.
#include "vmguard/domain/restart_reason.hpp"
#include "vmguard/rules/lock_reason.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;
using End = ListedVm::End;
using ErrorKind = ActionError::Kind;
using RunState = ListedVm::RunState;
using Reason = phase::Waiting::Reason;
using What = VmFailure::What;

/// The first retry comes at once, and each further one later.
constexpr Duration retry_first = 1s;
constexpr Duration retry_last = 60s;
constexpr Duration lock_asked_again = 5s;
/// The ledger takes a VM away that lacks something here. This paces the tries until it does.
constexpr Duration lack_tried_again = 10s;
/// Within this time the other nodes notice a fault that they share with this one.
constexpr Duration obstacle_patience = 8s;
/// So much of that wait outlasts a time in which no other node fits. In the rest this node can
/// notice the end of a shared fault.
constexpr Duration obstacle_patience_kept = 5s;
/// From the end of the old QEMU to the hook's question about the new one.
constexpr Duration revert_takes = 5s;
/// The same for a reboot. After that the guard starts the VM by itself.
constexpr Duration reboot_takes = 30s;
/// A VM that has run for this long begins with the shortest retry again.
constexpr Duration failures_forgotten = 5min;

Duration retry_after(std::uint32_t failures) {
    constexpr std::uint32_t doublings_max = 6;
    if (failures <= 1) return Duration::zero();
    return std::min(retry_last, retry_first * (1U << std::min(failures - 2, doublings_max)));
}

/// A process may begin and end between two listings.
bool may_have_run(const ActionResult& result) {
    if (result.action == VmAction::start)
        return !result.error || result.has_error(ErrorKind::unanswered);
    return result.action == VmAction::destroy;
}

/// What follows from the action's success, until the next listing says so.
void assume_done(LocalVm& vm, VmAction action) {
    if (action == VmAction::start)
        vm.actual = {
            .uuid = vm.uuid, .name = vm.name, .run_state = RunState::running, .marked = true};
    if (!vm.actual) return;
    if (action == VmAction::destroy) vm.actual->run_state = RunState::off;
    if (action == VmAction::move) vm.actual->run_state = RunState::migrated;
    if (action == VmAction::pause) vm.actual->run_state = RunState::paused;
    if (action == VmAction::resume) vm.actual->run_state = RunState::running;
}

End end_of(const LocalVm& vm, const Listing& listing) {
    // The guard ends a guest that was kept after its crash.
    if (vm.actual)
        return vm.has_crashed && vm.actual->end == End::destroyed ? End::unknown : vm.actual->end;
    const auto gone = std::ranges::find(listing.vanished, vm.uuid, &std::pair<VmUuid, End>::first);
    return gone == listing.vanished.end() ? End::unknown : gone->second;
}

/// True if the ledger and the hypervisor both have the VM's saved memory, and it is still unused.
bool has_current_memory(const LocalVm& vm) {
    return vm.desired && vm.desired->has_memory && !vm.has_run_since_save && vm.actual &&
           vm.actual->has_saved_memory;
}

/// The hypervisor forgets the reason of an end when it restarts, and the ledger does not.
bool is_saved_here(const LocalVm& vm, End end) {
    const bool has_run_here =
        vm.desired && vm.record && vm.record->ownership_index == vm.desired->ownership_index;
    return has_run_here && vm.actual && vm.actual->has_saved_memory &&
           (end == End::saved || vm.desired->is_saved || has_current_memory(vm));
}

/// False if an orderly end may result from a request of the previous guard.
bool is_by_person(const LocalVm& vm) {
    const bool may_restart = vm.desired && vm.desired->goal == wire::VmGoal::leave &&
                             !vm.desired->move.request.is_live_only;
    const auto* running = vm.in<phase::Running>();
    const auto* migrating = vm.in<phase::Migrating>();
    return !may_restart && (running == nullptr || running->is_confirmed) &&
           (migrating == nullptr || !migrating->is_abandoned);
}

/// A VM that runs without an I/O error is not blocked. A container runs in either case.
bool is_clear_of_blocklist(const LocalVm& vm, std::string_view restart_reason) {
    return !vm.is_active() || (restart_reason != domain::container_restart_reason &&
                               vm.listed_at >= after(vm.storage.seen, storage_recovery_time));
}

/// A process that still opens its disks is listed as running too. Pre: the VM is active.
bool surely_executes(const LocalVm& vm) {
    return vm.actual->run_state == RunState::running && !vm.actual->is_halted &&
           !vm.actual->is_silent && !vm.pending.has(VmAction::start);
}

/// A permit creates one copy at most. Once a listing has shown that copy, the guard follows it and
/// its writes like any process. Pre: the last listing shows a process, which may be an older one.
void note_permitted_copy(LocalVm& vm, const Permit& permit) {
    if (!permit.is_unused() && vm.listed_at > vm.copy_permitted_at) vm.copy_permitted_at.reset();
}

/// True while a start of an earlier guard has a process whose guest does not execute yet.
/// On Proxmox VE such a QEMU only shows by never having answered this guard.
bool is_inherited_start(const LocalVm& vm, const ListedVm& seen, bool was_so) {
    const bool is_first_sight = !vm.actual && vm.in<phase::Running>() != nullptr;
    return (seen.is_halted || seen.is_silent) && !seen.migration && (was_so || is_first_sight);
}

/// True if a guest that had ended has booted again in the same QEMU.
bool has_booted_in_place(const LocalVm& vm, const ListedVm& seen) {
    return vm.actual && vm.actual->is_kept_for_backup && !seen.is_kept_for_backup &&
           is_expected_to_run(vm.phase) && seen.pid == vm.actual->pid &&
           seen.run_state != RunState::crashed && seen.end != End::shut_down;
}

std::string fault_text(ListedVm::Fault fault) {
    return fault == ListedVm::Fault::panic ? "its guest panicked" : "its watchdog expired";
}

phase::Waiting await_reboot(const ListedVm& vm, Instant now) {
    if (vm.end != End::rebooted) return {};
    return {Reason::revert, "it is off for " + vm.ended_by, after(now, reboot_takes)};
}

constexpr const char* unguard_hint = "Inquest still guards it; `inquest vm unguard` ends that";

/// Empty for an ordinary start, which needs no event.
std::string start_remark(const ActionResult& result) {
    std::string remark = result.started_by;
    for (const std::string& medium : result.missing_media) {
        if (!remark.empty()) remark += "; ";
        remark += "a drive is empty, because this node lacks " + medium;
    }
    return remark;
}

}  // namespace

// ---- Listings -----------------------------------------------------------------------------------

void Reconciler::receive_listing(const Listing& listing, const Clocks& now) {
    next_ = now.now;
    for (const auto& [uuid, what] : listing.events) {
        const auto known = entries_.find(uuid);
        if (known == entries_.end()) continue;
        const auto actual = std::ranges::find(listing.vms, uuid, &ListedVm::uuid);
        const bool has_panicked = what == What::rebooted && actual != listing.vms.end() &&
                                  actual->fault == ListedVm::Fault::panic;
        report(known->second.vm, what,
               what == What::undefined ? unguard_hint
               : has_panicked          ? fault_text(actual->fault)
                                       : "",
               now);
        if (what != What::undefined) known->second.health.reset();
    }
    if (listing.error) {
        listing_.error = listing.error;
        return;
    }
    listing_ = listing;
    std::ranges::stable_sort(listing_.vms, {}, &ListedVm::uuid);
    last_listed_ = listing.asked;
    for (const ListedVm& actual : listing.vms) {
        if (actual.marked && is_active(actual.run_state)) entry(actual.uuid);
    }
    for (auto& [uuid, entry] : entries_) {
        if (listing.asked > entry.vm.changed) observe(entry, listing_, now);
    }
}

/// Pre: the VMs of `listing` ascend by uuid.
void Reconciler::observe(Entry& entry, const Listing& listing, const Clocks& now) {
    LocalVm& vm = entry.vm;
    auto actual = std::ranges::lower_bound(listing.vms, vm.uuid, {}, &ListedVm::uuid);
    if (actual != listing.vms.end() && actual->uuid != vm.uuid) actual = listing.vms.end();
    vm.listed_at = listing.asked;
    if (actual != listing.vms.end()) {
        if (is_active(actual->run_state) && actual->pid != 0)
            entry.is_start_lost = is_inherited_start(vm, *actual, entry.is_start_lost);
        if (vm.actual && vm.actual->pid != actual->pid) entry.health.reset();
        if (actual->is_kept_for_backup) entry.health.reset();
        const bool has_booted = has_booted_in_place(vm, *actual);
        const bool had_fault = has_booted && vm.actual->fault != ListedVm::Fault::none;
        // The result of the resume reports a crash, unless this listing overtakes it.
        if (had_fault && vm.pending.has(VmAction::resume))
            report(vm, What::crashed, fault_text(vm.actual->fault), now);
        // With stay-off a person has started it, and this report would stop it.
        if (has_booted && !had_fault && vm.desired && !vm.desired->stays_off)
            report(vm, What::shut_down, "it was shut down from inside", now);
        if (is_active(actual->run_state) || actual->fault != ListedVm::Fault::none)
            entry.fault = actual->fault;
    }
    const bool had_io_error = (vm.actual && vm.actual->run_state == RunState::io_error) ||
                              listing.asked < after(vm.storage.seen, storage_recovery_time);
    vm.actual = actual == listing.vms.end() ? std::nullopt : std::optional(*actual);
    if (vm.name.empty() && vm.actual) vm.name = vm.actual->name;
    if (vm.actual && vm.actual->run_state == RunState::running && !vm.actual->is_halted)
        vm.seen_running = listing.asked;
    if (!vm.is_active())
        vm.running_since.reset();
    else if (!vm.running_since && surely_executes(vm))
        vm.running_since = listing.asked;
    if (vm.actual && vm.actual->run_state == RunState::io_error) {
        // Each try to resume clears QEMU's errors, so a query may learn nothing.
        const bool is_named = !vm.actual->storage.empty() && vm.actual->storage != unnamed_disk;
        if (is_named || !had_io_error || vm.storage.disks.empty()) {
            vm.storage.disks = vm.actual->storage;
            vm.storage.is_full = vm.actual->is_storage_full;
        }
        vm.storage.seen = listing.asked;
    }
    if (!vm.is_active()) vm.storage.mapping_check.reset();
    if (is_clear_of_blocklist(vm, examinations_.restart_reason(vm.uuid)))
        vm.storage.blocklisted = 0;
    if (vm.is_active()) {
        vm.writes.mark_in_flight();
        note_permitted_copy(vm, entry.permit);
        vm.apply(event::SeenActive{});
        vm.has_crashed = vm.actual->run_state == RunState::crashed;
        if (now.now >= after(entry.failed, failures_forgotten)) entry.failures_in_a_row = 0;
    } else if (vm.actual && vm.actual->run_state == RunState::migrated) {
        const bool is_by_guard = vm.record && is_leaving(vm.record->what);
        vm.apply(is_by_guard ? VmEvent(event::SeenMigrated{}) : event::SeenMigratedOutside{});
    } else if (desired_ && !vm.pending.has(VmAction::start)) {
        // A new guard judges an end only when it knows whether the VM is to run.
        observe_end(entry, end_of(vm, listing), now);
    }
}

void Reconciler::observe_end(Entry& entry, End end, const Clocks& now) {
    LocalVm& vm = entry.vm;
    // Only an owner can report a user's stop, so a co-owner judges it when it has inherited the VM.
    if (end == End::stopped && vm.desired && may_inherit(*vm.desired)) return;
    // A start that has ended with its guard is no crash, and this guard repeats it.
    const bool has_never_run = std::exchange(entry.is_start_lost, false) && end == End::unknown;
    const bool is_unexpected = is_expected_to_run(vm.phase) && !shutdown_began_;
    if (is_expected_to_run(vm.phase) && is_saved_here(vm, end)) {
        // A second report would undo a request to start the VM.
        if (!has_current_memory(vm)) report(vm, What::saved, "", now);
        vm.has_run_since_save = false;
        return vm.apply(event::SeenSaved{});
    }
    if (has_never_run) return vm.apply(event::SeenEnded{});
    const bool is_witnessed =
        is_by_person(vm) && !(end == End::shut_down && may_obey_old_press(entry, now));
    const bool shall_run =
        vm.desired &&
        (vm.desired->goal == wire::VmGoal::run || vm.desired->goal == wire::VmGoal::leave ||
         (vm.desired->is_claimed && is_pending(vm, What::started)));
    const std::string unhealthy = take_health_cause(entry, end);
    const ListedVm::Fault fault = std::exchange(entry.fault, ListedVm::Fault::none);
    const bool is_by_fault =
        fault != ListedVm::Fault::none && (end == End::unknown || end == End::shut_down);
    phase::Waiting next;
    // An announced end comes first: a guest that shuts down fails its health check.
    const bool is_announced = vm.actual && (end == End::stopped || end == End::rebooted);
    if (is_unexpected && shall_run && is_announced)
        report(vm, end == End::stopped ? What::stopped : What::rebooted, vm.actual->ended_by, now);
    if (is_announced)
        next = is_unexpected && shall_run ? await_reboot(*vm.actual, now.now) : phase::Waiting{};
    else if (is_unexpected && shall_run && !unhealthy.empty())
        next = fail(entry, What::unhealthy, unhealthy, now);
    else if (is_unexpected && shall_run && is_by_fault)
        next = fail(entry, What::crashed, fault_text(fault), now);
    else if (is_unexpected && shall_run && end == End::reverted)
        next = {Reason::revert, "it is being reverted to a snapshot", after(now.now, revert_takes)};
    else if (is_unexpected && shall_run && end == End::unknown)
        next = fail(entry, What::crashed, "", now);
    else if (is_unexpected && shall_run && is_witnessed && end == End::shut_down)
        next = fail(entry, What::shut_down, "it was shut down from inside", now);
    else if (is_unexpected && shall_run && is_witnessed)
        next = fail(entry, What::destroyed,
                    end == End::saved
                        ? "its memory was saved to a file, which Inquest does not restore"
                    : vm.desired->stays_off ? ""
                                            : unguard_hint,
                    now);
    vm.apply(event::SeenEnded{std::move(next)});
}

/// The ledger keeps saved memory and a claim until it learns that the guest has begun.
void Reconciler::follow_rest(LocalVm& vm, const Clocks& now) {
    if (!vm.desired || !is_ours(*vm.desired)) return;
    // A guest that was saved while paused is restored paused, which uses up its image too.
    if (vm.is_active() && (surely_executes(vm) || !vm.actual->has_saved_memory))
        vm.has_run_since_save = true;
    if (!vm.is_active() && vm.in<phase::Stopped>() && has_current_memory(vm))
        vm.apply(event::SeenSaved{});
    if (is_pending(vm, What::started)) return;
    if (vm.desired->has_memory && vm.has_run_since_save)
        report(vm, What::started, "it is no longer hibernated", now);
    else if (vm.desired->is_claimed && vm.is_active() && vm.is_state_fresh() &&
             !vm.actual->is_backup && !vm.actual->is_silent && !vm.has_crashed)
        report(vm, What::started, "outside Inquest, while it was stopped", now);
}

// ---- Reports ------------------------------------------------------------------------------------

void Reconciler::report(const LocalVm& vm, What what, const std::string& why, const Clocks& now) {
    if (!vm.desired || !is_ours(*vm.desired)) return;
    const auto wall = std::chrono::duration_cast<std::chrono::seconds>(now.realtime).count();
    // Without its report a stopped VM would start again. Each VM has at most one.
    const auto spare =
        std::ranges::find_if(failures_, [](const auto& one) { return one.what != What::stopped; });
    if (failures_.size() >= wire::reported_failures_max && spare != failures_.end())
        failures_.erase(spare);
    failures_.push_back({++last_failure_, vm.uuid, vm.desired->epoch, what, wall, why});
}

bool Reconciler::is_pending(const LocalVm& vm, What what) const {
    return std::ranges::any_of(failures_, [&](const wire::VmFailureReport& one) {
        return one.uuid == vm.uuid && one.what == what;
    });
}

phase::Waiting Reconciler::fail(Entry& entry, What what, const std::string& why,
                                const Clocks& now) {
    report(entry.vm, what, why, now);
    entry.failed = now.now;
    const Duration pause = what == What::missing_prerequisite
                               ? lack_tried_again
                               : retry_after(++entry.failures_in_a_row);
    const std::string shown = what == What::crashed && why.empty() ? "it ended by itself" : why;
    return {Reason::failure, driver_->cause_in(shown, wire::guard_why_bytes_max),
            after(now.now, pause)};
}

/// The VM leaves as after a start that lacked something: the ledger's record of that makes the
/// guard release it, and sends it to another node.
void Reconciler::pass_on_if_obstructed(Entry& entry, const Decision& decision, const Clocks& now) {
    LocalVm& vm = entry.vm;
    if (entry.obstructed_since && vm.desired && vm.desired->goal == wire::VmGoal::run &&
        vm.desired->next_node.empty() && !may_have_begun(vm)) {
        entry.obstructed_since =
            std::max(*entry.obstructed_since, now.now - obstacle_patience_kept);
        return;
    }
    if (!decision.is_obstructed || !vm.in<phase::Stopped>()) return entry.obstructed_since.reset();
    if (!entry.obstructed_since) entry.obstructed_since = now.now;
    if (now.now < after(*entry.obstructed_since, obstacle_patience)) return;
    const bool is_unanswered = decision.probe && decision.state != wire::VmState::vetoed;
    const std::string why = is_unanswered ? "its storage does not answer here" : decision.why;
    examinations_.rest(vm.uuid, why, now.now);
    vm.apply(event::StartRequested{});
    vm.apply(event::StartFailed{fail(entry, What::missing_prerequisite, why, now)});
}

// ---- Results ------------------------------------------------------------------------------------

void Reconciler::finish_start(Entry& entry, const ActionResult& result, const Clocks& now) {
    LocalVm& vm = entry.vm;
    const bool has_permit_left = std::exchange(entry.permit, {}).is_unused();
    if (!result.error) {
        examinations_.forget_rests(vm.uuid);
        if (const std::string remark = start_remark(result); !remark.empty())
            report(vm, What::started, remark, now);
        return vm.apply(event::Started{has_permit_left});
    }
    // An absent hypervisor is no failure of the VM; the next listing shows its state.
    const auto* starting = vm.in<phase::Starting>();
    const bool restores = starting != nullptr && starting->restores;
    if (result.has_error(ErrorKind::unanswered))
        return vm.apply(restores ? VmEvent(event::SeenSaved{}) : event::StartFailed{});
    // A QEMU that was listed while it failed to start has not run.
    assume_done(vm, VmAction::destroy);
    // A start that the guard has ended itself is no failure of the VM.
    if (starting == nullptr) return;
    // The VM itself may hold its disk on another node, so a different node would not help.
    const bool is_locked = result.has_error(ErrorKind::locked);
    if (is_locked || result.has_error(ErrorKind::outdated)) {
        // A start that waits cuts the pause short.
        if (vm.actual && vm.actual->is_start_waiting) entry.refused = now.now;
        const Duration wait = examinations_.lock_wait(vm.uuid);
        const std::string lead(is_locked ? "its disk is in use: " : "");
        const std::string why =
            is_locked && wait != wire::LockWait::none
                ? lock_reason(wait, now.now - vm.owned_since)
                : lead + driver_->cause_in(result.error->message,
                                           wire::guard_why_bytes_max - lead.size());
        return vm.apply(
            event::StartFailed{{Reason::locked_disk, why, after(now.now, lock_asked_again)}});
    }
    const bool is_lacking = vm.disk_fault || result.has_error(ErrorKind::wrong_disk) ||
                            examinations_.predicts_failure(vm.uuid) ||
                            examinations_.has_storage_just_returned(vm.uuid, now.now) ||
                            driver_->names_missing_thing(result.error->message);
    if (is_lacking)
        examinations_.rest(
            vm.uuid, driver_->cause_in(result.error->message, wire::guard_why_bytes_max), now.now);
    vm.apply(
        event::StartFailed{fail(entry, is_lacking ? What::missing_prerequisite : What::start_failed,
                                result.error->message, now)});
}

void Reconciler::finish_move(Entry& entry, const ActionResult& result, const Clocks& now) {
    LocalVm& vm = entry.vm;
    const auto* migrating = vm.in<phase::Migrating>();
    if (migrating == nullptr) return;
    const bool is_done = !result.error;
    const ActionError error = result.error.value_or(ActionError{});
    const std::string why = driver_->cause_in(error.message, vm_failure_why_bytes_max);
    if (result.action == VmAction::move && is_done) return vm.apply(event::SeenMigrated{});
    // The fault of this node's hypervisor is no reason for a restart.
    if (result.action == VmAction::move && result.has_error(ErrorKind::unanswered))
        return vm.apply(event::MigrationUnanswered{{FailedMove::Cause::cancelled, why}});
    const bool is_over = result.action == VmAction::move ||
                         (is_done && migrating->is_abandoned && !vm.pending.has(VmAction::move));
    if (!is_over) return;
    if (migrating->is_of_old_move) return vm.apply(event::MigrationEnded{});
    // The stream might have recovered, so a stall counts towards a restart only without an uplink.
    const bool is_excused = error.kind == ErrorKind::stalled &&
                            !(vm.desired && vm.desired->move.request.cause == MoveCause::network);
    const FailedMove::Cause cause = is_excused ? FailedMove::Cause::cancelled : error.cause;
    vm.apply(event::MigrationFailed{{cause, why}, now.now});
}

void Reconciler::done(const ActionResult& result, const Clocks& now) {
    next_ = now.now;
    Entry& entry = this->entry(result.uuid);
    LocalVm& vm = entry.vm;
    const VmAction action = result.action;
    vm.pending.end(action);
    if (changes_state(action)) vm.changed = now.now;
    if (vm.desired && !result.defined.empty()) entry.tracker.written(vm, result.defined);
    if (action == VmAction::destroy && result.has_error(ErrorKind::failed))
        entry.unhealthy_because.clear();
    if (may_have_run(result)) vm.writes.mark_in_flight();
    const bool has_reset_guest =
        action == VmAction::resume && !result.error && vm.actual && vm.actual->is_kept_for_backup;
    if (has_reset_guest && vm.actual->fault != ListedVm::Fault::none)
        report(vm, What::crashed, fault_text(vm.actual->fault), now);
    if (!result.error) assume_done(vm, action);
    // A hypervisor that has refused is not asked again at once, and neither is one that aborts.
    const bool is_retried_by_phase =
        action == VmAction::start && !result.has_error(ErrorKind::unanswered);
    const bool is_still_moving = action == VmAction::abort_move && vm.pending.has(VmAction::move);
    if ((result.error && !is_retried_by_phase) || is_still_moving) entry.refused = now.now;
    // Only a listing shows these done, so without one they would be repeated at once.
    if ((action == VmAction::mark || action == VmAction::unmark) && listing_.error)
        entry.refused = now.now;
    if (action == VmAction::start) {
        vm.start_ended = now.now;
        finish_start(entry, result, now);
    }
    if (action == VmAction::move || action == VmAction::abort_move) finish_move(entry, result, now);
    if (!result.error && (action == VmAction::finish_unguard || action == VmAction::undefine)) {
        entry.unguards_done = entry.finishing_unguard;
        if (!vm.desired) entry.forgotten = now.now;
    }
}

}  // namespace inquest::vmguard
