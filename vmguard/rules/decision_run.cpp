// The rule for a VM that is to run on this node.
#include "vmguard/domain/restart_reason.hpp"
#include "vmguard/rules/decision_parts.hpp"
#include "vmguard/rules/lock_reason.hpp"

#include <algorithm>
#include <optional>

namespace inquest::vmguard::rule {
namespace {

/// Before a start, the guard probes whether the VM runs elsewhere. Each result is valid this long.
constexpr Duration negative_probe_lifetime = std::chrono::seconds(10);
constexpr Duration positive_probe_lifetime = std::chrono::seconds(2);

/// A volume of libvirt may lie in an RBD pool.
bool may_use_ceph(const LocalVm& vm, const HostContext& host) {
    return std::ranges::any_of(host.driver.disks_of(vm.text.definition),
                               [](const domain::Disk& disk) {
                                   return disk.source.protocol == "rbd" ||
                                          disk.source.kind == domain::Source::Kind::volume;
                               });
}

/// A copy that has migrated in resumes only if its previous owner confirms the migration, in the
/// domain's metadata (Handover) or by its release in the ledger. Any other copy may be older than
/// its disks.
std::optional<Decision> accept_incoming_copy(const LocalVm& vm) {
    const wire::DesiredVm& desired = *vm.desired;
    const auto& handover = vm.actual->handover;
    if (!handover || vm.actual->run_state == RunState::running) return std::nullopt;
    const bool is_new = !vm.record || vm.record->ownership_index < desired.ownership_index;
    // The copy of a source that died may appear after this node has recorded its own start.
    const bool came_late = handover->has_never_run && vm.is_recorded(RecordedState::started);
    if (!is_new && !came_late) return std::nullopt;
    const bool is_released = desired.migrated_in != wire::MigratedIn::no;
    if (!vm.is_state_fresh() || (!handover->is_up_to_date && !is_released))
        return no_action(vm, "it has migrated in");
    const bool is_complete = handover->complete || is_released;
    if (!is_complete || handover->epoch + 1 != desired.epoch)
        return power_off("its migration to this node was not completed");
    Decision decision = no_action(vm, "it has migrated in");
    decision.record =
        VmRecord{desired.ownership_index, desired.migrated_in == wire::MigratedIn::paused
                                              ? RecordedState::arrived_paused
                                              : RecordedState::paused_by_guard};
    return decision;
}

/// Times out a cancelled shutdown or power-off that the VM has survived.
std::optional<VmEvent> stop_timeout_event(const LocalVm& vm, const HostContext& host) {
    const auto* down = vm.in<phase::ShuttingDown>();
    const bool has_ignored_button =
        down != nullptr && host.now >= after(down->began, shutdown_timeout(vm, host));
    const bool has_survived =
        vm.in<phase::PoweringOff>() && vm.is_state_fresh() && !vm.pending.may_change_state();
    return has_ignored_button || has_survived ? std::optional<VmEvent>(event::TimedOut{})
                                              : std::nullopt;
}

/// True if the VM was paused because the lease ended, or for the switchover of a migration that
/// then failed.
bool is_paused_by_guard(const LocalVm& vm) {
    if (vm.actual->run_state != RunState::paused || !vm.record) return false;
    return vm.record->what == RecordedState::paused_by_guard ||
           (vm.is_recorded(RecordedState::leaving) && !vm.record->is_paused);
}

void retry_storage(Decision& decision, const LocalVm& vm, const HostContext& host) {
    decision.why = vm.actual->interrupted ? "the hypervisor left it paused after a call that failed"
                                          : vm.storage.reason();
    decision.recheck_at = after(vm.storage.resumed, storage_retry_interval);
    if (host.now < decision.recheck_at) return;
    decision.action = VmAction::resume;
    decision.check_images = vm.actual->run_state == RunState::io_error && may_use_ceph(vm, host);
}

std::string veto_reason(const SignOfLife& found, const LocalVm& vm, const HostContext& host,
                        const VmContext& context) {
    if (found.reason != wire::VmReason::disk_locked || context.lock_wait == wire::LockWait::none)
        return found.text;
    return lock_reason(context.lock_wait, host.now - vm.owned_since);
}

bool may_pass_on(const LocalVm& vm) {
    return !vm.desired->next_node.empty() && !may_have_begun(vm);
}

/// Holds back a first start that could hang, since only a fence might then free the VM.
std::optional<Decision> avoid_hanging_start(const LocalVm& vm, const HostContext& host) {
    if (may_have_begun(vm) || (host.is_responsive && !vm.disk_fault)) return std::nullopt;
    const bool hangs = vm.disk_fault && vm.disk_fault->state == wire::DiskFault::State::hung;
    if ((!hangs && !may_pass_on(vm)) || vm.desired->vetoes != wire::Vetoes::enforced)
        return std::nullopt;
    return Decision{.why = vm.disk_fault ? vm.disk_fault->storage + " does not answer here"
                                         : "the hypervisor is silent",
                    .is_obstructed = may_pass_on(vm)};
}

/// Delays or vetoes the start until a probe finds no sign that the VM runs elsewhere. Returns
/// nullopt if the start may proceed.
std::optional<Decision> probe_first(const LocalVm& vm, const HostContext& host,
                                    const VmContext& context) {
    const auto* stopped = vm.in<phase::Stopped>();
    const bool needs_probe = stopped != nullptr && vm.desired->vetoes == wire::Vetoes::enforced &&
                             vm.has_definition() &&
                             (!vm.text.probes.empty() || may_use_ceph(vm, host) ||
                              context.lock_wait != wire::LockWait::none);
    if (!needs_probe) return std::nullopt;
    const LivenessProbe& probe = stopped->probe;
    const bool is_alive = probe.answered && probe.life;
    const Instant counts_until =
        probe.answered
            ? after(*probe.answered, is_alive ? positive_probe_lifetime : negative_probe_lifetime)
            : Instant();
    const bool is_due = host.now >= counts_until;
    if (is_alive)
        return Decision{.state = State::vetoed,
                        .why = veto_reason(*probe.life, vm, host, context),
                        .probe = is_due,
                        .recheck_at = counts_until,
                        .reason = probe.life->reason,
                        .is_obstructed = probe.life->is_local && may_pass_on(vm)};
    if (is_due)
        return Decision{.state = State::absent,
                        .why = "it is about to start",
                        .probe = true,
                        .is_obstructed = may_pass_on(vm)};
    return std::nullopt;
}

Decision start(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    const bool enforces_vetoes = vm.desired->vetoes == wire::Vetoes::enforced;
    if (auto veto = outside_migration_veto(vm)) return *veto;
    if (vm.blockers.disks_unknown)
        return {.state = State::failed,
                .why =
                    "it ended while its disks were changing: see `inquest vm start --help` for "
                    "--from-agreed"};
    if (enforces_vetoes && !vm.blockers.second_writer.empty())
        return {.state = State::vetoed, .why = vm.blockers.second_writer};
    if (!vm.blockers.start.empty()) return {.state = State::absent, .why = vm.blockers.start};
    if (auto probing = probe_first(vm, host, context)) return *probing;
    if (auto waits = avoid_hanging_start(vm, host)) return *waits;
    Decision decision{
        .state = State::absent, .why = "it is about to start", .fetch = !vm.has_definition()};
    decision.needs_start_turn = !decision.fetch;
    if (decision.needs_start_turn && vm.awaits_start_turn) {
        decision.why = "it waits until others have started";
        return decision;
    }
    // The probes need the definition, and after the record the VM counts as begun.
    if (!decision.fetch && !vm.is_recorded(RecordedState::started))
        decision.record = VmRecord{vm.desired->ownership_index, RecordedState::started};
    if (decision.fetch || decision.record) return decision;
    decision.action = VmAction::start;
    decision.event = event::StartRequested{};
    return decision;
}

Decision wait(const LocalVm& vm, const phase::Waiting& waiting, const HostContext& host,
              const VmContext& context) {
    using Reason = phase::Waiting::Reason;
    // A committed failure ends this ownership, and would shut down a guest that has started since.
    if (waiting.reason == Reason::failure && context.has_uncommitted_failure)
        return {.state = State::failed, .why = waiting.why};
    const bool is_awaited =
        waiting.reason != Reason::failure && vm.actual && vm.actual->is_start_waiting;
    if (host.now >= waiting.until || is_awaited)
        return {.why = "it is about to start", .event = event::TimedOut{}};
    const State state = waiting.reason == Reason::failure       ? State::failed
                        : waiting.reason == Reason::locked_disk ? State::vetoed
                                                                : State::absent;
    return {.state = state,
            .why = waiting.why,
            .recheck_at = waiting.until,
            .reason = waiting.reason == Reason::locked_disk ? wire::VmReason::disk_locked
                                                            : wire::VmReason::other};
}

/// As after a crash the phase stays, so that the end counts as a failure.
Decision with_health_remedy(Decision decision, HealthRemedy remedy) {
    if (remedy == HealthRemedy::cut_power)
        return {.state = State::stopping,
                .why = "it has failed its health check",
                .action = VmAction::destroy};
    if (remedy == HealthRemedy::none || decision.state != State::running) return decision;
    decision.why = "it has failed its health check, and was asked to shut down";
    if (remedy == HealthRemedy::press_button) decision.action = VmAction::shut_down;
    return decision;
}

/// The end of its QEMU would fail the backup. The hypervisor ends it afterwards, unless it runs.
Decision spare_backup(const LocalVm& vm) {
    const bool has_failed = vm.actual->fault != ListedVm::Fault::none;
    if (vm.desired->stays_off && !has_failed && is_expected_to_run(vm.phase)) return await_backup();
    return {.state = State::starting,
            .why = has_failed ? "its guest has crashed during a backup"
                              : "its guest has powered off during a backup",
            .action = VmAction::resume};
}

/// True if a container needs a new mapping of its images, and could start again at once.
bool needs_new_mapping(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    return context.restart_reason == domain::container_restart_reason && vm.is_active() &&
           vm.storage.blocklisted >= blocklist_checks && vm.actual->restart_blocker.empty() &&
           host.has_daemon && !host.is_start_blocked && !vm.disk_fault;
}

/// True if the next start finishes a reboot, a backup, a revert or a save. Only this node can do
/// that, so the VM stays even outside its `--nodes`, until a start fails.
bool continues_here(const LocalVm& vm) {
    using Reason = phase::Waiting::Reason;
    const auto* waiting = vm.in<phase::Waiting>();
    if (waiting != nullptr && waiting->reason != Reason::locked_disk)
        return waiting->reason == Reason::revert;
    return vm.in<phase::Saved>() != nullptr ||
           (vm.actual &&
            (vm.actual->end == ListedVm::End::rebooted || vm.actual->is_start_waiting));
}

}  // namespace

bool awaits_resume(const LocalVm& vm) {
    return vm.is_active() && vm.actual->run_state == RunState::paused &&
           (vm.actual->interrupted || accept_incoming_copy(vm) || is_paused_by_guard(vm));
}

Decision keep_running(const LocalVm& vm, const HostContext& host) {
    if (auto decision = accept_incoming_copy(vm)) return *decision;
    const RunState run_state = vm.actual->run_state;
    if (run_state == RunState::crashed && vm.actual->is_kept_for_backup) return spare_backup(vm);
    if (run_state == RunState::crashed)
        return {.state = State::stopping, .why = "it has crashed", .action = VmAction::destroy};
    if (run_state == RunState::io_error && vm.storage.blocklisted >= blocklist_checks)
        return power_off("Ceph has blocklisted its client, and its images answer again");
    Decision decision = no_action(vm, "");
    const auto* running = vm.in<phase::Running>();
    const bool resumes = is_paused_by_guard(vm);
    if (running != nullptr && running->has_skipped_hook)
        decision.why = host.driver.skipped_hook_text();
    if (run_state == RunState::suspended) decision.why = "its guest is asleep (suspended to RAM)";
    if (run_state == RunState::paused && !resumes) decision.why = "it was paused by hand";
    if (resumes) decision.action = VmAction::resume;
    if (run_state == RunState::io_error || vm.actual->interrupted)
        retry_storage(decision, vm, host);
    if (!decision.action) decision.event = stop_timeout_event(vm, host);
    // The records `paused` and `arrived` stay until the VM runs.
    const bool keeps_record =
        resumes || (run_state == RunState::paused && vm.is_recorded(RecordedState::arrived_paused));
    if (!keeps_record && !vm.is_recorded(RecordedState::started))
        decision.record = VmRecord{vm.desired->ownership_index, RecordedState::started};
    return decision;
}

Decision run(const LocalVm& vm, const HostContext& host, const VmContext& context) {
    if (!host.leased && vm.might_be_active())
        return host.may_keep_running ? no_action(vm, "") : on_lease_lost(vm);
    if (needs_new_mapping(vm, host, context))
        return power_off("Ceph has blocklisted its mapping, and its images answer again");
    if (vm.is_active()) return with_health_remedy(keep_running(vm, host), context.health_remedy);
    if (vm.might_be_active()) return not_listed_yet(vm, host);
    // A condemned node starts nothing, so it releases a stopped VM for another node to start.
    if (host.condemned || has_migrated(vm)) return release(vm);
    if (!host.leased) return {.state = State::absent, .why = "there is no lease"};
    if (!host.has_daemon || context.awaits_ledger)
        return {.state = State::absent, .why = "it waits for inquestd"};
    if (vm.in<phase::Saved>() && vm.desired->is_saved)
        return {.state = State::paused,
                .why = "its memory was saved by hand; `inquest vm start` restores it"};
    if (host.hook == HookState::Status::failed || host.is_start_blocked) return release(vm);
    if (host.hook == HookState::Status::untested)
        return {.state = State::absent,
                .why = "the hook is not proven",
                .is_obstructed = may_pass_on(vm)};
    if (!vm.desired->is_allowed && !continues_here(vm)) return release(vm);
    const auto* waiting = vm.in<phase::Waiting>();
    return waiting != nullptr ? wait(vm, *waiting, host, context) : start(vm, host, context);
}

}  // namespace inquest::vmguard::rule
