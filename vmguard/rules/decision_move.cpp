// The rule for a VM that is to move to another node. It falls back from live migration to a restart
// only if the request allows that, and the destination has just reported that it is ready. After
// any other failure the VM keeps running here.
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/patience.hpp"
#include "vmguard/rules/decision_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard::rule {
namespace {

using Cause = FailedMove::Cause;
using Destination = wire::DestinationState;

/// Live migrations to try before a restart. The first may fail because a hypervisor is restarting.
constexpr int migration_tries = 2;
/// The second try waits for a report that the destination sends this long after the first has
/// failed: a destination needs 3 s to notice that its hypervisor has gone.
constexpr Duration retry_report_delay = std::chrono::seconds(4);
/// The restart waits for a report that the destination sends this long after the second failure.
constexpr Duration restart_report_delay = std::chrono::milliseconds(500);
/// A restart needs a report of the destination that is no older.
constexpr Duration restart_report_age_max = std::chrono::milliseconds(2500);
/// The switchover pause normally takes under a second. After this time the VM shows as paused.
constexpr Duration switchover_time_max = std::chrono::seconds(3);
/// A guest with nothing to flush can migrate from a lost storage. It gets this long for that.
constexpr Duration diskless_migration_max = std::chrono::seconds(10);

MoveError cancellation() { return {Cause::cancelled, "its move was cancelled"}; }

Instant destination_reported_at(const LocalVm& vm, const HostContext& host) {
    return host.desired_at -
           std::min(vm.desired->move.report_age, host.desired_at.time_since_epoch());
}

std::string size_text(std::uint64_t bytes) {
    constexpr double mib = 1024.0 * 1024.0;
    const double size = static_cast<double>(bytes) / mib;
    if (size < 1 && bytes > 0) return fmt::format("{} KiB", (bytes + 1023) / 1024);
    if (size >= 1024) return fmt::format("{:.1f} GiB", size / 1024);
    return size >= 10 ? fmt::format("{:.0f} MiB", size) : fmt::format("{:.1f} MiB", size);
}

std::string progress_text(const std::string& lead, const MigrationProgress& progress) {
    std::string line = fmt::format("{}: {} sent, {} left", lead, size_text(progress.sent_bytes),
                                   size_text(progress.remaining_bytes));
    if (progress.bytes_per_second == 0) return line;
    constexpr std::uint64_t day = 86'400;
    const auto seconds = std::min(progress.remaining_bytes / progress.bytes_per_second + 1, day);
    const Duration left = std::chrono::seconds(seconds < 120 ? seconds : seconds / 60 * 60);
    return fmt::format("{}, {}/s, about {}", line, size_text(progress.bytes_per_second),
                       text(left));
}

/// At the switchover the hypervisor pauses the VM, sends the last pages and ends the process. A
/// switchover that hangs is an outage, and must not show as `running`.
void show_switchover(Decision& decision, const LocalVm& vm, const phase::Migrating& migrating) {
    // No switchover has stopped such a guest, and its migration may go on for minutes.
    if (vm.actual &&
        (vm.actual->run_state == RunState::io_error || vm.actual->run_state == RunState::crashed))
        return;
    decision.state = State::running;
    if (!vm.is_active() || (vm.actual->run_state != RunState::paused && !vm.actual->is_halted))
        return;
    if (vm.listed_at >= after(std::max(vm.seen_running, migrating.began), switchover_time_max)) {
        decision.state = State::paused;
        decision.progress =
            decision.why + ": paused for the hand-over; if that lasts, check both hypervisors";
        decision.reason = wire::VmReason::switchover;
    } else if (!decision.progress.empty()) {
        decision.progress += "; the guest is paused for the last pages";
    }
}

/// The guest may stand still for the last pages.
bool may_be_switching_over(const LocalVm& vm) {
    if (!vm.is_active() || vm.actual->is_halted || vm.actual->is_silent) return true;
    return vm.actual->run_state == RunState::paused && !(vm.record && vm.record->is_paused);
}

/// QEMU 7.2 crashes on an abort while its switchover waits for a disk. But the back end that shares
/// a VM sends none to a silent QEMU: it shuts the stream down (proxmox::cancel_migration).
bool may_abort_without_disks(const LocalVm& vm) {
    return !may_be_switching_over(vm) || (vm.is_shared() && vm.is_active() && vm.actual->is_silent);
}

std::optional<MoveError> reason_to_abort(const LocalVm& vm, const phase::Migrating& migrating,
                                         const HostContext& host) {
    const wire::DesiredVm& desired = *vm.desired;
    if (migrating.abort) return migrating.abort;
    if (migrating.is_abandoned || desired.goal != wire::VmGoal::leave ||
        desired.move.request.is_cancelled)
        return cancellation();
    if (host.now >= after(migrating.began, desired.move.timeout) &&
        !desired.move.request.is_external)
        return MoveError{Cause::error, fmt::format("its migration to {} did not finish within {}",
                                                   desired.to_node, text(desired.move.timeout))};
    // After a late abort the guest would stay paused until its co-owner has released it.
    if (desired.move.must_abort && !(vm.is_shared() && may_be_switching_over(vm)))
        return MoveError{Cause::error, desired.to_node + " " + desired.move.obstacle};
    if (vm.must_stop && !may_be_switching_over(vm))
        return MoveError{Cause::cancelled, "it has to shut down"};
    if (vm.actual && vm.actual->run_state == RunState::crashed && !may_be_switching_over(vm))
        return MoveError{Cause::cancelled, "its guest has crashed"};
    if (vm.disk_fault && vm.disk_fault->state != wire::DiskFault::State::doubtful &&
        host.now >= after(migrating.began, diskless_migration_max) && may_abort_without_disks(vm))
        return MoveError{Cause::cancelled, "its node has lost " + vm.disk_fault->storage};
    // Only inquestd reports on the destination, so its absence aborts nothing.
    if (desired.move.destination == Destination::silent &&
        desired.move.report_age >= move_patience(host.condemn_after))
        return MoveError{Cause::cancelled,
                         desired.to_node + " stopped answering during the migration"};
    return std::nullopt;
}

/// True while a machine that shuts down may still hope for a live migration of the VM.
bool has_evacuation_time(const LocalVm& vm, const HostContext& host) {
    return host.shutdown_began && !host.ready_peers.empty() &&
           host.now < after(*host.shutdown_began,
                            std::min(vm.desired->move.timeout, evacuation_tries_max));
}

/// True if a machine that shuts down lets inquestd plan again, which it does as soon as the ledger
/// has the failure of this move. An unfit destination may fit a moment later.
bool has_next_destination(const LocalVm& vm, const HostContext& host) {
    const wire::DesiredVm& desired = *vm.desired;
    if (desired.move.destination == Destination::unfit && has_evacuation_time(vm, host))
        return true;
    const auto is_new = [&](const std::string& node) {
        return std::ranges::count(vm.tried_nodes, node) == 0;
    };
    const auto is_worth_a_try = [&](const wire::MigrationPeer& peer) {
        return desired.move.destination == Destination::unfit ||
               (peer.node != desired.to_node && is_new(peer.node));
    };
    return host.shutdown_began && is_new(desired.to_node) &&
           std::ranges::any_of(host.ready_peers, is_worth_a_try);
}

/// `after_failure` does not repeat a migration that was ended, as after a stall. A machine that
/// shuts down lets inquestd choose that destination once more.
bool is_owed_second_try(const LocalVm& vm, const HostContext& host, const MoveError& error) {
    return error.cause == Cause::cancelled && !vm.disk_fault && !host.ready_peers.empty() &&
           std::ranges::count(vm.tried_nodes, vm.desired->to_node) == 0;
}

/// A machine that shuts down cannot keep the VM, and stops it after the last destination.
Decision give_up(const LocalVm& vm, const HostContext& host, MoveError error) {
    if (host.shutdown_began && !has_next_destination(vm, host) &&
        !is_owed_second_try(vm, host, error))
        return stop(vm, host, error.why);
    Decision decision = no_action(vm, "its move has failed: " + error.why);
    decision.event = event::MoveGivenUp{std::move(error), host.now};
    return decision;
}

Decision report(const LocalVm& vm, const HostContext& host, const MoveError& error) {
    const std::string lead = "its move has failed: ";
    Decision decision = no_action(
        vm, lead + host.driver.cause_in(error.why, wire::guard_why_bytes_max - lead.size()));
    decision.move_failed = error;
    return decision;
}

/// A cancel does not end the machine's shutdown, so inquestd plans again once the ledger has the
/// report. The guard stops the guest only if no node is ready, or that report is overdue.
Decision confirm_cancel(const LocalVm& vm, const HostContext& host) {
    if (!host.shutdown_began) return report(vm, host, cancellation());
    Instant since = std::max(*host.shutdown_began, vm.desired_since);
    if (const auto* failed = vm.in<phase::MoveFailed>()) since = std::max(since, failed->when);
    const bool has_time = host.migrations > 0 || host.now < after(since, evacuation_timeout_max);
    const bool may_move = has_time && !host.ready_peers.empty() && !vm.in<phase::ShuttingDown>() &&
                          !vm.in<phase::PoweringOff>();
    return may_move ? report(vm, host, cancellation()) : stop(vm, host);
}

Duration destination_timeout(const wire::DesiredVm& desired, const HostContext& host) {
    if (!host.shutdown_began)
        return std::max(destination_report_timeout, move_patience(host.condemn_after));
    const auto is_destination = [&](const auto& peer) { return peer.node == desired.to_node; };
    return std::ranges::any_of(host.ready_peers, is_destination) ? evacuation_timeout_max
                                                                 : evacuation_timeout;
}

/// Waits for the destination, or gives up. Returns nullopt once the destination has reported that
/// it is ready, at `since` or later.
std::optional<Decision> await_destination(const LocalVm& vm, const HostContext& host,
                                          Instant waiting_since, Instant since,
                                          const std::string& failure) {
    const wire::DesiredVm& desired = *vm.desired;
    if (desired.move.destination == Destination::ready &&
        destination_reported_at(vm, host) >= since)
        return std::nullopt;
    const Instant until = after(waiting_since, destination_timeout(desired, host));
    const std::string after_failure = failure.empty() ? "" : "; " + failure;
    // inquestd may choose the same node at once, and each round costs entries in the ledger.
    const bool is_too_soon = std::ranges::count(vm.tried_nodes, desired.to_node) > 0 &&
                             host.now < after(waiting_since, retry_report_delay);
    if (desired.move.destination == Destination::unfit && !is_too_soon)
        return give_up(
            vm, host,
            {Cause::error, desired.to_node + " " + desired.move.obstacle + after_failure});
    if (host.now >= until)
        return give_up(vm, host,
                       {Cause::error, desired.to_node + " " +
                                          (desired.move.obstacle.empty()
                                               ? "has not confirmed that it can run the VM"
                                               : desired.move.obstacle) +
                                          after_failure});
    Decision decision = no_action(vm, "its move waits for a report of " + desired.to_node);
    decision.recheck_at = until;
    return decision;
}

Decision migrate(const LocalVm& vm, const HostContext& host) {
    if (vm.is_shared()) {
        const Instant since = std::max(vm.desired_since, vm.changed);
        // The co-owner would inherit a guest that is shut down, and could not start it either.
        if (host.now < after(since, evacuation_timeout) || has_evacuation_time(vm, host))
            return no_action(vm, unsettled_text(vm));
        return give_up(vm, host, {Cause::error, unsettled_text(vm)});
    }
    if (host.migrations >= migrations_max && !vm.desired->move.request.is_external)
        return no_action(vm, "its move waits for other migrations");
    Decision decision = no_action(vm, "migrating to " + vm.desired->to_node);
    decision.reason = wire::VmReason::migrating;
    const VmRecord leaving{vm.desired->ownership_index, RecordedState::leaving, vm.desired->to_node,
                           vm.actual->run_state == RunState::paused};
    if (vm.record != leaving) {
        decision.record = leaving;
        return decision;
    }
    decision.action = VmAction::move;
    decision.event = event::MigrationRequested{host.now};
    return decision;
}

Decision restart(const LocalVm& vm, const HostContext& host, Instant waiting_since,
                 const MoveError& error) {
    if (vm.desired->move.request.is_live_only) return give_up(vm, host, error);
    // A new inquestd knows no uplink yet, and an absent one cannot report that it is back.
    if (vm.desired->move.request.cause == MoveCause::network &&
        (vm.actual->run_state != RunState::running || !vm.desired->lacks_uplink ||
         !host.has_daemon))
        return give_up(vm, host, error);
    if (!vm.actual->restart_blocker.empty())
        return give_up(vm, host, {Cause::error, vm.actual->restart_blocker});
    if (auto waits = await_destination(vm, host, waiting_since, host.now - restart_report_age_max,
                                       error.why))
        return *waits;
    return stop(vm, host, error.why);
}

Decision begin_move(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    // An older listing would miss a pause just before the request, and the move would undo it.
    if (vm.listed_at < vm.desired_since && !host.shutdown_began)
        return no_action(vm, "its move is about to begin");
    const RunState run_state = vm.actual->run_state;
    if (run_state == RunState::suspended)
        return give_up(vm, host, {Cause::error, "its guest is asleep; wake it first"});
    // QEMU before 10.0 crashes on the second migration of a guest that has not run in between.
    if (run_state == RunState::paused && vm.is_recorded(RecordedState::arrived_paused))
        return give_up(
            vm, host,
            {Cause::error, "it has been paused since its last migration; resume it first"});
    if (run_state == RunState::io_error)
        return restart(vm, host, vm.desired_since,
                       {Cause::needs_restart, "a storage error has paused it"});
    if (!context.restart_reason.empty() && !vm.desired->move.request.is_live_only)
        return restart(vm, host, vm.desired_since,
                       {Cause::needs_restart, std::string(context.restart_reason)});
    // A move may have waited long for its turn.
    const Instant since = std::max(vm.desired_since, vm.destination_was_ready);
    if (auto waits = await_destination(vm, host, since, Instant(), "")) return *waits;
    return migrate(vm, host);
}

Decision after_failure(const LocalVm& vm, const phase::MoveFailed& failed,
                       const HostContext& host) {
    const wire::MoveParameters& parameters = vm.desired->move;
    const bool awaits_next =
        !host.ready_peers.empty() && host.now < after(failed.when, evacuation_timeout_max);
    if (failed.is_final && host.shutdown_began && !awaits_next)
        return stop(vm, host, failed.error.why);
    if (failed.is_final) return report(vm, host, failed.error);
    if (parameters.request.is_live_only || failed.error.cause == Cause::cancelled ||
        parameters.must_abort)
        return give_up(vm, host, failed.error);
    // A destination that was cut off keeps its incomplete copy until this move has ended.
    const MoveError broken{Cause::cancelled, failed.error.why};
    if (host.shutdown_began && parameters.destination == Destination::silent &&
        is_owed_second_try(vm, host, broken))
        return give_up(vm, host, broken);
    // The last destination may have a fault that passes, or that it has yet to notice.
    const bool is_last_hope = has_evacuation_time(vm, host) && !has_next_destination(vm, host) &&
                              host.now < after(vm.desired_since, evacuation_timeout_max);
    const bool tries_again = failed.tries < migration_tries || is_last_hope;
    const Duration delay = tries_again ? retry_report_delay : restart_report_delay;
    if (auto waits =
            await_destination(vm, host, failed.when, after(failed.when, delay), failed.error.why))
        return *waits;
    if (tries_again) return migrate(vm, host);
    return has_next_destination(vm, host) ? give_up(vm, host, failed.error)
                                          : restart(vm, host, failed.when, failed.error);
}

/// A guest without its disks can neither migrate nor shut down. It keeps its memory unless its
/// disk still fails, and the destination has just reported that it is ready.
Decision leave_failed_storage(const LocalVm& vm, const HostContext& host) {
    const auto cut_power = [] {
        return power_off("its storage has failed",
                         "its power was cut, since its storage had failed");
    };
    if (vm.in<phase::PoweringOff>()) return cut_power();
    if (const auto* failed = vm.in<phase::MoveFailed>()) return report(vm, host, failed->error);
    if (!vm.disk_fault) return give_up(vm, host, {Cause::cancelled, "its storage answers again"});
    // If the storage hangs for good, a fence completes the recovery.
    if (vm.disk_fault->state != wire::DiskFault::State::failed)
        return no_action(vm, "it waits until each of its disks has answered");
    if (!vm.blockers.release.empty()) return no_action(vm, vm.blockers.release);
    if (auto waits =
            await_destination(vm, host, vm.desired_since, host.now - restart_report_age_max, ""))
        return *waits;
    return cut_power();
}

/// A stopped VM moves by being released, which would lose its managed save image.
Decision leave_while_off(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    // The release would overtake the report of a stop or a save, and the destination would start
    // it.
    if (context.awaits_ledger && vm.actual &&
        (vm.actual->end == ListedVm::End::stopped || vm.in<phase::Saved>()))
        return {.state = State::absent, .why = "it waits for inquestd"};
    const VmMove& move = vm.desired->move.request;
    const bool keeps_memory =
        vm.in<phase::Saved>() &&
        (move.is_live_only || move.is_cancelled || move.cause == MoveCause::network) &&
        !host.shutdown_began;
    if (!keeps_memory) return stop(vm, host);
    return {.state = State::paused,
            .why = "its memory was saved by hand",
            .move_failed = move.is_cancelled
                               ? cancellation()
                               : MoveError{Cause::needs_restart, "its saved memory cannot move"}};
}

}  // namespace

bool has_migrated(const LocalVm& vm) {
    return vm.actual && vm.actual->run_state == RunState::migrated &&
           (vm.is_recorded(RecordedState::leaving) || vm.is_recorded(RecordedState::shared));
}

Decision watch_migration(const LocalVm& vm, const HostContext& host) {
    const phase::Migrating& migrating = *vm.in<phase::Migrating>();
    if (!vm.was_listed()) return not_listed_yet(vm, host);
    const std::string& destination = vm.desired->to_node;
    const std::string lead = "migrating to " + (destination.empty() ? "another node" : destination);
    Decision decision = no_action(vm, lead);
    decision.reason = wire::VmReason::migrating;
    if (vm.actual && vm.actual->migration)
        decision.progress = progress_text(lead, *vm.actual->migration);
    if (!vm.record || !vm.record->is_paused) show_switchover(decision, vm, migrating);
    const std::optional<MoveError> abort = reason_to_abort(vm, migrating, host);
    const bool is_settling = !vm.pending.has(VmAction::move) && !migrating.is_abandoned;
    if (!abort && !is_settling) add_offer(decision, vm);
    if (!abort || is_settling) return decision;
    decision.why = "its migration is being aborted";
    decision.progress.clear();
    decision.reason = wire::VmReason::other;
    decision.action = VmAction::abort_move;
    if (!migrating.is_abandoned) decision.event = event::AbortRequested{*abort};
    return decision;
}

Decision leave(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    if (!host.leased && vm.might_be_active()) {
        if (host.has_lost_lease()) return on_lease_lost(vm);
        return host.shutdown_began ? stop(vm, host) : no_action(vm, "its move waits for a lease");
    }
    // After a migration that has failed the last listing may still show the guest as paused.
    if (vm.pending.has(VmAction::start) || !vm.is_state_fresh()) return not_listed_yet(vm, host);
    if (!vm.is_active()) return leave_while_off(vm, host, context);
    const auto* down = vm.in<phase::ShuttingDown>();
    const bool is_cancelled = vm.desired->move.request.is_cancelled;
    if (is_cancelled && !vm.pending.may_change_state()) return confirm_cancel(vm, host);
    if (down != nullptr && !down->is_cancelled) return stop(vm, host);
    if (vm.desired->move.request.cause == MoveCause::storage && !is_cancelled) {
        // A guest without its disks cannot obey an earlier stop, so the power-off need not wait.
        Decision decision = leave_failed_storage(vm, host);
        if (down == nullptr || decision.action) return decision;
    }
    const bool has_run_again =
        vm.is_recorded(RecordedState::arrived_paused) && vm.actual->run_state == RunState::running;
    const bool is_unsettled =
        down != nullptr || vm.in<phase::PoweringOff>() || vm.actual->run_state == RunState::crashed;
    if (awaits_resume(vm) || has_run_again || is_unsettled) {
        Decision decision = keep_running(vm, host);
        if (down != nullptr && decision.why.empty())
            decision.why = "its move waits, because the guest may still obey the earlier stop";
        return decision;
    }
    if (vm.pending.may_change_state()) return no_action(vm, "");
    if (!vm.blockers.release.empty()) return no_action(vm, vm.blockers.release);
    const auto* failed = vm.in<phase::MoveFailed>();
    // A restart would break a backup, and failed tries would use up the VM's automatic moves.
    if (vm.desired->move.request.cause == MoveCause::network && vm.actual->has_job &&
        !host.shutdown_began && (failed == nullptr || !failed->is_final))
        return vm.desired->lacks_uplink
                   ? no_action(vm, "its move waits for a backup or another job")
                   : give_up(vm, host,
                             {Cause::cancelled, "its uplink is no longer reported as lost"});
    return failed != nullptr ? after_failure(vm, *failed, host) : begin_move(vm, host, context);
}

}  // namespace inquest::vmguard::rule
