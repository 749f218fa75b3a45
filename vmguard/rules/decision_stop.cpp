// The rule for a VM that must stop on this node: ACPI shutdown, forced power-off, and the release
// of its ownership.
#include "heartbeat/core/settings/duration_text.hpp"
#include "vmguard/rules/decision_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard::rule {
namespace {

/// A guest that is booting misses the ACPI request, so the guard repeats it.
constexpr Duration shutdown_repeat_interval = std::chrono::seconds(10);

/// Counts down in steps, since each new text is a line in the log.
std::string progress_text(const phase::ShuttingDown& down, const HostContext& host, Duration left) {
    if (host.now - down.began < shutdown_repeat_interval) {
        const std::string lead = "no live migration, so it will restart: ";
        if (down.move_error.empty()) return "it was asked to shut down";
        return lead +
               host.driver.cause_in(down.move_error, wire::guard_why_bytes_max - lead.size());
    }
    constexpr Duration minute = std::chrono::minutes(1);
    const Duration step = left > minute ? minute : shutdown_repeat_interval;
    return fmt::format("it has not obeyed the power button yet: its power is cut in {}",
                       text((left + step - Duration(1)) / step * step));
}

std::string power_off_text(const phase::ShuttingDown& down, Duration timeout) {
    const std::string cut = fmt::format("its power was cut after {}", text(timeout));
    return down.move_error.empty() ? cut + ": it ignored the power button"
                                   : cut + "; no live migration: " + down.move_error;
}

/// A paused or suspended guest can shut down cleanly once it is resumed. Only
/// accept_incoming_copy() lets a copy that has migrated in run.
bool may_be_resumed(const LocalVm& vm, const HostContext& host) {
    const bool is_own_vm = is_ours(*vm.desired) && vm.record &&
                           vm.record->ownership_index == vm.desired->ownership_index &&
                           !(vm.actual->handover && vm.actual->handover->has_never_run &&
                             vm.is_recorded(RecordedState::started));
    // A failed hand-over has renewed the ownership.
    const bool is_renewed = is_ours(*vm.desired) && vm.record &&
                            vm.record->what == RecordedState::shared && !vm.actual->handover;
    return host.leased && !host.condemned && !vm.actual->is_backup && (is_own_vm || is_renewed) &&
           (vm.actual->run_state == RunState::paused ||
            vm.actual->run_state == RunState::suspended);
}

/// Only the VM's release waits for the backup. A host that goes down has no time for it.
bool may_finish_backup(const LocalVm& vm, const HostContext& host) {
    return vm.actual->is_kept_for_backup && vm.desired->may_finish_backup && !vm.must_stop &&
           !host.shutdown_began && !host.condemned && !host.has_lost_lease();
}

Decision shut_down(const LocalVm& vm, const HostContext& host, const std::string& move_error) {
    const auto* known = vm.in<phase::ShuttingDown>();
    const phase::ShuttingDown down =
        known != nullptr && !known->is_cancelled
            ? *known
            : phase::ShuttingDown{.began = host.now, .move_error = move_error};
    const Duration timeout = shutdown_timeout(vm, host);
    const Instant ends = after(down.began, timeout);
    if (vm.in<phase::PoweringOff>()) return power_off("its power is being cut");
    // A backup may have kept the QEMU of a guest that has obeyed.
    const bool has_obeyed =
        vm.actual->run_state == RunState::crashed && vm.actual->end == ListedVm::End::shut_down;
    if (host.now >= ends && !has_obeyed)
        return power_off("it did not shut down in time", power_off_text(down, timeout));
    const bool runs = vm.actual->run_state == RunState::running;
    if (!runs && !may_be_resumed(vm, host))
        return power_off("it cannot shut down",
                         down.move_error.empty()
                             ? ""
                             : "its power was cut; no live migration: " + down.move_error);
    // Its time has begun again with the return of its disks, and it may have missed the last press.
    const bool is_pressed = down.pressed && (*down.pressed >= down.began || vm.disk_fault);
    const Instant due =
        runs && is_pressed ? after(*down.pressed, shutdown_repeat_interval) : host.now;
    Decision decision{.state = State::stopping,
                      .why = progress_text(down, host, ends - host.now),
                      .recheck_at = std::min(std::max(due, host.now), ends)};
    if (host.now < due || vm.pending.has(VmAction::start)) return decision;
    decision.action = runs ? VmAction::shut_down : VmAction::resume;
    decision.event = event::ShutdownRequested{host.now, runs, move_error};
    return decision;
}

}  // namespace

std::optional<Decision> outside_migration_veto(const LocalVm& vm) {
    if (!vm.in<phase::MigratedOutside>() || vm.desired->vetoes != wire::Vetoes::enforced)
        return std::nullopt;
    return Decision{.state = State::vetoed,
                    .why = "it was migrated away by hand, bypassing the guard"};
}

/// Only the written record makes the state `gone`.
Decision release(const LocalVm& vm) {
    if (auto veto = outside_migration_veto(vm)) return *veto;
    if (!vm.blockers.release.empty()) return {.state = State::stopping, .why = vm.blockers.release};
    if (vm.pending.may_change_state())
        return {.state = State::stopping, .why = "a call to the hypervisor has not returned yet"};
    VmRecord ended = has_migrated(vm) ? *vm.record : VmRecord{vm.desired->ownership_index};
    ended.what = RecordedState::ended;
    return {.state = State::stopping, .why = "it is off, which is being recorded", .record = ended};
}

Decision await_backup() {
    return {.state = State::stopping, .why = "its guest is off, and its backup goes on"};
}

Decision stop(const LocalVm& vm, const HostContext& host, const std::string& move_error) {
    const bool keeps = vm.desired->when_isolated == wire::WhenIsolated::keep_running;
    if (host.has_lost_lease() && !keeps && (vm.is_active() || vm.pending.has(VmAction::start)))
        return power_off("there is no lease");
    // A guest that has just migrated in shuts down cleanly too.
    if (host.leased && is_ours(*vm.desired) && awaits_resume(vm) && !vm.actual->interrupted &&
        !host.condemned && (!vm.record || vm.record->ownership_index < vm.desired->ownership_index))
        return keep_running(vm, host);
    if (vm.is_active() && host.now < vm.turn.ends() && is_expected_to_run(vm.phase))
        return no_action(vm, "its shutdown waits for the guests that start after it");
    if (vm.is_active() && may_finish_backup(vm, host)) return await_backup();
    if (vm.is_active()) return shut_down(vm, host, move_error);
    if (vm.might_be_active()) return not_listed_yet(vm, host);
    return release(vm);
}

}  // namespace inquest::vmguard::rule
