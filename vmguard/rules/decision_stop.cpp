// The rule for a VM that is to end on this node: the power button, the power cut, and the release.
#include "heartbeat/core/settings/duration_text.hpp"
#include "vmguard/rules/decision_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard::rule {
namespace {

/// A guest that was booting has missed the button, so the guard presses it again.
constexpr Duration button_pressed_again = std::chrono::seconds(10);

/// Counts down in steps, since each new text is a line in the log.
std::string progress_text(const phase::ShuttingDown& down, const HostContext& host, Duration left) {
    if (host.now - down.began < button_pressed_again) {
        const std::string lead = "no live migration, so it will restart: ";
        if (down.move_error.empty()) return "it was asked to shut down";
        return lead +
               host.format.cause_in(down.move_error, wire::guard_why_bytes_max - lead.size());
    }
    constexpr Duration minute = std::chrono::minutes(1);
    const Duration step = left > minute ? minute : button_pressed_again;
    return fmt::format("it has not obeyed the power button yet: its power is cut in {}",
                       text((left + step - Duration(1)) / step * step));
}

std::string power_cut_text(const phase::ShuttingDown& down, Duration timeout) {
    const std::string cut = fmt::format("its power was cut after {}", text(timeout));
    return down.move_error.empty() ? cut + ": it ignored the power button"
                                   : cut + "; no live migration: " + down.move_error;
}

/// A paused or sleeping guest can shut down in order once it runs. A copy that has migrated in runs
/// only by the rule for its arrival.
bool may_be_resumed(const LocalVm& vm, const HostContext& host) {
    const bool is_own_vm = is_ours(*vm.desired) && vm.record &&
                           vm.record->since == vm.desired->since &&
                           !(vm.actual->handover && vm.actual->handover->has_never_run &&
                             vm.is_recorded(RecordedState::begun));
    return host.leased && !host.condemned && is_own_vm &&
           (vm.actual->is == Is::paused || vm.actual->is == Is::asleep);
}

Decision shut_down(const LocalVm& vm, const HostContext& host, const std::string& move_error) {
    const auto* known = vm.in<phase::ShuttingDown>();
    const phase::ShuttingDown down =
        known != nullptr && !known->is_withdrawn
            ? *known
            : phase::ShuttingDown{.began = host.now, .move_error = move_error};
    const Duration timeout = shutdown_timeout(vm, host);
    const Instant ends = after(down.began, timeout);
    if (vm.in<phase::PoweringOff>()) return power_off("its power is being cut");
    if (host.now >= ends)
        return power_off("it did not shut down in time", power_cut_text(down, timeout));
    const bool runs = vm.actual->is == Is::running;
    if (!runs && !may_be_resumed(vm, host))
        return power_off("it cannot shut down",
                         down.move_error.empty()
                             ? ""
                             : "its power was cut; no live migration: " + down.move_error);
    const Instant due =
        runs && down.pressed ? after(*down.pressed, button_pressed_again) : host.now;
    Decision decision{.state = State::stopping,
                      .why = progress_text(down, host, ends - host.now),
                      .again = std::min(std::max(due, host.now), ends)};
    if (host.now < due || vm.pending.has(VmAction::start)) return decision;
    decision.action = runs ? VmAction::shut_down : VmAction::resume;
    decision.event = event::ShutdownRequested{host.now, runs, move_error};
    return decision;
}

}  // namespace

std::optional<Decision> outside_migration_veto(const LocalVm& vm) {
    if (!vm.in<phase::MigratedOutside>() || vm.desired->vetoes != wire::Vetoes::heeded)
        return std::nullopt;
    return Decision{.state = State::vetoed, .why = "it was migrated away by hand, past the guard"};
}

/// Only the written record makes the state `gone`.
Decision release(const LocalVm& vm) {
    if (auto veto = outside_migration_veto(vm)) return *veto;
    if (!vm.holds.release.empty()) return {.state = State::stopping, .why = vm.holds.release};
    if (vm.pending.may_change_state())
        return {.state = State::stopping, .why = "a call to the hypervisor has not returned yet"};
    VmRecord ended = has_migrated(vm) ? *vm.record : VmRecord{vm.desired->since};
    ended.what = RecordedState::ended;
    return {.state = State::stopping, .why = "it is off, which is being noted", .record = ended};
}

Decision stop(const LocalVm& vm, const HostContext& host, const std::string& move_error) {
    const bool keeps = vm.desired->when_isolated == wire::WhenIsolated::keep_running;
    if (host.is_isolated() && !keeps && (vm.is_active() || vm.pending.has(VmAction::start)))
        return power_off("there is no lease");
    // A guest that has just migrated in shuts down in order too.
    if (host.leased && is_ours(*vm.desired) && awaits_resume(vm) && !vm.actual->interrupted &&
        !host.condemned && (!vm.record || vm.record->since < vm.desired->since))
        return keep_running(vm, host);
    if (vm.is_active()) return shut_down(vm, host, move_error);
    if (vm.may_run()) return not_listed_yet(vm, host);
    return release(vm);
}

}  // namespace inquest::vmguard::rule
