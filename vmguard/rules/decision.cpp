// decide() dispatches on the VM's goal. The rules for VMs that this node does not own are here too.
#include "vmguard/rules/decision_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard {
namespace rule {

Decision no_action(const LocalVm& vm, std::string why) {
    const State state = vm.pending.has(VmAction::start)             ? State::starting
                        : !vm.is_active()                           ? State::absent
                        : vm.actual->run_state == RunState::running ? State::running
                                                                    : State::paused;
    return {.state = state, .why = std::move(why)};
}

Decision not_listed_yet(const LocalVm& vm, const HostContext& host) {
    if (vm.pending.has(VmAction::start)) return no_action(vm, "");
    const bool was_begun = vm.record && vm.record->what != RecordedState::ended;
    if (!vm.was_listed() && was_begun)
        return {.state = State::unknown, .why = "the hypervisor has not answered yet"};
    return no_action(vm, host.is_responsive ? "" : "the hypervisor is silent");
}

Decision power_off(std::string why, std::string how) {
    return {.state = State::stopping,
            .why = std::move(why),
            .action = VmAction::destroy,
            .event = event::PowerOffRequested{std::move(how)}};
}

/// A pending start may succeed before it is listed, so the guard destroys the VM without waiting.
Decision on_lease_lost(const LocalVm& vm) {
    const std::string why = "there is no lease";
    const bool runs = vm.is_active() || vm.pending.has(VmAction::start);
    Decision decision = no_action(vm, why);
    switch (vm.desired->when_isolated) {
        case wire::WhenIsolated::keep_running: break;
        case wire::WhenIsolated::stop: return runs ? power_off(why) : decision;
        case wire::WhenIsolated::pause:
            if (!runs) break;
            // A pause cannot stop a start, a migration, a backup's guest that Start resumes, or a
            // suspended guest that may wake by itself.
            if (!vm.is_active() || vm.in<phase::Migrating>() || vm.actual->needs_co_owner ||
                vm.actual->is_backup || vm.actual->is_kept_for_backup ||
                vm.actual->run_state == RunState::suspended)
                return power_off(why);
            if (vm.actual->run_state != RunState::running) break;
            decision.action = VmAction::pause;
            // Record the pause, so that a restarted guard resumes the VM.
            decision.record = VmRecord{vm.desired->ownership_index, RecordedState::paused_by_guard};
    }
    return decision;
}

namespace {

/// It has migrated in, and has not run here.
bool is_incoming_copy(const LocalVm& vm) {
    return vm.is_active() && vm.actual->run_state == RunState::paused && vm.actual->handover &&
           vm.actual->handover->epoch == vm.desired->epoch;
}

Decision foreign(const LocalVm& vm, const HostContext& host) {
    const std::string& owner = vm.desired->owner;
    if (!vm.is_active()) return no_action(vm, "");
    if (owner.empty()) return power_off("fencing has taken it from this node");
    // The move was called off too late: this is the only copy, and its release will name this node.
    if (is_incoming_copy(vm) && vm.actual->handover->complete && !host.has_lost_lease())
        return no_action(vm, "it has migrated in");
    return power_off(fmt::format("it runs here without ownership: {} owns it", owner));
}

/// A VM that migrates in carries a Handover mark. Any other was started here by hand.
Decision arriving(const LocalVm& vm, const HostContext& host) {
    if (vm.desired->sharing != wire::Sharing::none) return as_co_owner(vm, host);
    if (!vm.is_active()) return no_action(vm, "");
    // The copy counts as running, so the watchdog would reset the host for it.
    if (host.has_lost_lease()) return power_off("there is no lease");
    const ListedVm& actual = *vm.actual;
    const bool is_stray = actual.run_state == RunState::running && !actual.handover &&
                          !actual.live.empty() && !host.driver.was_handed_over(actual.live);
    return is_stray ? foreign(vm, host) : no_action(vm, "it is migrating in");
}

Decision unowned(const LocalVm& vm, const HostContext& host) {
    if (!vm.is_active()) return no_action(vm, "");
    if (host.has_lost_lease()) return on_lease_lost(vm);
    if (is_incoming_copy(vm) && vm.desired->is_stopped)
        return power_off("it was stopped while it migrated in");
    return no_action(vm, "it runs here, and has no owner");
}

/// The rule while the machine shuts down; nullopt if the VM's ordinary rule applies.
std::optional<Decision> evicted(const LocalVm& vm, const HostContext& host, Instant since) {
    const Duration waited = host.now - since;
    if (vm.desired->goal == wire::VmGoal::run) {
        const Duration timeout =
            host.ready_peers.empty() ? evacuation_timeout : evacuation_timeout_max;
        const bool may_move =
            host.has_daemon && vm.is_active() && !vm.in<phase::ShuttingDown>() && waited < timeout;
        return may_move ? std::nullopt : std::optional(stop(vm, host));
    }
    const bool is_stranded =
        !is_ours(*vm.desired) && vm.desired->goal != wire::VmGoal::foreign && vm.is_active();
    if (is_stranded && waited >= shutdown_timeout(vm, host)) return stop(vm, host);
    return std::nullopt;
}

Decision released(const LocalVm& vm, const HostContext& host) {
    if (vm.is_active()) return power_off("it runs under an epoch that has ended");
    if (!vm.has_ended(vm.desired->ownership_index) || vm.might_be_active()) return release(vm);
    const auto* stopped = vm.in<phase::Stopped>();
    const std::string how = stopped == nullptr ? "" : stopped->how;
    // The end of the hypervisor's message has the cause.
    const std::size_t lead = std::min(how.find(": "), how.size());
    if (how.size() <= wire::guard_why_bytes_max) return {.state = State::gone, .why = how};
    return {
        .state = State::gone,
        .why = how.substr(0, lead + 2) +
               host.driver.cause_in(how.substr(lead + 2), wire::guard_why_bytes_max - lead - 2)};
}

/// A release would lose saved memory, or the report of a stop that keeps the VM off.
bool stays_as_it_is(const LocalVm& vm, const VmContext& context) {
    return !vm.is_active() &&
           (context.awaits_ledger || (vm.in<phase::Saved>() && vm.desired->is_saved));
}

Decision by_goal(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    if (vm.must_stop && is_ours(*vm.desired) && !stays_as_it_is(vm, context)) return stop(vm, host);
    const std::optional<Instant> since = evicted_since(vm, host);
    if (auto decision = since ? evicted(vm, host, *since) : std::nullopt) return *decision;
    switch (vm.desired->goal) {
        case wire::VmGoal::run: return run(vm, host, context);
        case wire::VmGoal::stop: return vm.desired->is_claimed ? claimed(vm, host) : stop(vm, host);
        case wire::VmGoal::foreign: return foreign(vm, host);
        case wire::VmGoal::unowned: return unowned(vm, host);
        case wire::VmGoal::leave: return leave(vm, host, context);
        case wire::VmGoal::arrive: return arriving(vm, host);
    }
    return {};
}

/// The rules that come before any goal.
Decision by_ownership(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    const wire::DesiredVm& desired = *vm.desired;
    if (vm.may_have_writes_in_flight())
        return {.state = State::stopping, .why = vm.writes.reason()};
    // Ignore the owner in a stale ledger. The end of the lease still stops a running VM.
    if (vm.is_desired_stale())
        return host.has_lost_lease() && vm.might_be_active()
                   ? on_lease_lost(vm)
                   : no_action(vm, "this node's ledger lags behind what is recorded here");
    if (is_ours(desired) && vm.is_ending(desired.ownership_index)) return released(vm, host);
    if (is_ours(desired) && vm.in<phase::Migrating>() && !host.has_lost_lease())
        return pause_if_cut_off(watch_migration(vm, host), vm, host);
    Decision decision = by_goal(vm, host, context);
    if (is_ours(desired) && vm.is_shared())
        decision = while_shared(std::move(decision), vm, context);
    return pause_if_cut_off(std::move(decision), vm, host);
}

/// Outside a migration, a halted guest has yet to begin. Its start may have outlived a guard.
void mark_starting_if_halted(Decision& decision, const LocalVm& vm) {
    const bool may_be_own_start =
        !vm.desired || (vm.in<phase::Running>() && vm.is_recorded(RecordedState::started));
    if (decision.state == State::running && vm.is_active() && vm.actual->is_halted &&
        !vm.actual->migration && may_be_own_start)
        decision.state = State::starting;
}

void mark_unknown_if_silent(Decision& decision, const LocalVm& vm) {
    const bool seems_up = decision.state == State::running || decision.state == State::paused;
    if (!seems_up || !vm.is_active() || !vm.actual->is_silent) return;
    decision.state = State::unknown;
    decision.progress.clear();
    decision.reason = wire::VmReason::other;
    decision.why = "its QEMU does not answer";
}

/// An overdue call may still succeed, and a stale listing proves nothing.
void mark_unknown_if_stale(Decision& decision, const LocalVm& vm, const HostContext& host) {
    const std::optional<VmAction> overdue = vm.pending.overdue(host.now);
    const bool is_stale =
        host.is_silent && wire::may_run(decision.state) && !vm.may_have_writes_in_flight();
    if (!is_stale && !(overdue && changes_state(*overdue) && decision.state != State::gone)) return;
    decision.state = State::unknown;
    decision.progress.clear();
    decision.reason = wire::VmReason::other;
    decision.why =
        is_stale ? "the hypervisor does not answer"
                 : fmt::format("the hypervisor has not finished its call to {} it", word(*overdue));
}

void mark_by_hypervisor(Decision& decision, const LocalVm& vm, const HostContext& host) {
    mark_unknown_if_silent(decision, vm);
    mark_starting_if_halted(decision, vm);
    mark_unknown_if_stale(decision, vm, host);
}

}  // namespace
}  // namespace rule

Duration shutdown_timeout(const LocalVm& vm, const HostContext& host) {
    const Duration own = vm.desired->shutdown_timeout;
    return own > Duration::zero() ? own : host.shutdown_grace;
}

std::optional<Instant> evicted_since(const LocalVm& vm, const HostContext& host) {
    if (!host.shutdown_began) return std::nullopt;
    return std::max({*host.shutdown_began, vm.owned_since, vm.last_try_ended});
}

Decision decide(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    if (!vm.desired) {
        Decision unlisted =
            rule::no_action(vm, "it is marked as guarded, but this node's ledger does not list it");
        rule::mark_by_hypervisor(unlisted, vm, host);
        return unlisted;
    }
    Decision decision = rule::by_ownership(vm, host, context);
    if (decision.record && host.write_error) {
        decision.why = host.write_error->message;
        if (decision.progress.empty()) decision.reason = wire::VmReason::other;
    }
    // Memory that was saved before this run must never be restored.
    const bool has_old_memory =
        vm.is_active() && vm.actual->has_saved_memory && vm.in<phase::Running>();
    const bool needs_protection =
        vm.actual && (!vm.actual->marked || vm.actual->autostart || has_old_memory);
    if (needs_protection && !decision.action && !decision.event) decision.action = VmAction::mark;
    rule::mark_by_hypervisor(decision, vm, host);
    return decision;
}

}  // namespace inquest::vmguard
