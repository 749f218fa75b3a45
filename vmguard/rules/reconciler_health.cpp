// Runs the health checks of this node's VMs, and reports guests and QEMUs that do not answer.
#include "vmguard/rules/reconciler.hpp"

namespace inquest::vmguard {
namespace {

/// The time after which a VM gets its finding if this guard has never learned its timeout.
constexpr Duration unhealthy_report_delay = std::chrono::minutes(1);

bool is_restart_allowed(const LocalVm& vm) { return vm.desired->health_timeout > Duration::zero(); }

bool may_drain(const LocalVm& vm, const HealthWatch& health, const wire::DesiredState& desired) {
    return health.needs_drain() && desired.is_armed && is_restart_allowed(vm);
}

/// Why a guest that fails its check runs on, for the end of a remark.
std::string why_not_restarted(const LocalVm& vm, const wire::DesiredState& desired) {
    if (!vm.desired->health_excuse.empty()) return "; " + vm.desired->health_excuse;
    if (!is_restart_allowed(vm)) return "; its check has used up its restarts";
    return desired.is_armed ? "" : "; an armed cluster would restart it";
}

/// `last` keeps its address while the guard fetches a new definition with its `--probe`.
std::optional<HealthCheck> wanted_check(const LocalVm& vm, const std::optional<HealthCheck>& last) {
    const bool runs_here =
        vm.desired && is_ours(*vm.desired) && !vm.is_desired_stale() && vm.is_active();
    if (!runs_here || vm.desired->health.empty()) return std::nullopt;
    auto check = parse_health_check(vm.desired->health);
    if (!check) return std::nullopt;
    if (check->kind != HealthCheck::Kind::tcp || !check->target.empty()) return *check;
    if (!vm.has_definition()) return last;
    if (!vm.text.probes.empty()) check->target = vm.text.probes.front();
    return *check;
}

/// False while anything but the guest itself may explain a failed check.
bool can_answer_checks(const LocalVm& vm, const HostContext& host) {
    const ListedVm& actual = *vm.actual;
    const bool executes = actual.run_state == ListedVm::RunState::running && !actual.is_silent &&
                          !actual.is_halted && !actual.migration;
    return executes && host.is_responsive && vm.desired->goal == wire::VmGoal::run &&
           vm.in<phase::Running>() != nullptr && !vm.disk_fault &&
           host.now >= after(vm.storage.seen, storage_recovery_time);
}

}  // namespace

void Reconciler::checked_health(const VmUuid& uuid, const HealthResult& result, const Clocks& now) {
    entry(uuid).health.take(result, now.now);
    next_ = now.now;
}

void Reconciler::took_screenshot(const VmUuid& uuid, const std::string& path, const Clocks& now) {
    entry(uuid).health.take_screenshot(path);
    next_ = now.now;
}

bool Reconciler::may_restart_unhealthy(const Entry& entry, const HostContext& host) const {
    const LocalVm& vm = entry.vm;
    // A guest that could not start again is better left running.
    const bool could_start = host.leased && host.has_daemon && !host.condemned &&
                             !host.shutdown_began && !host.is_start_blocked &&
                             host.hook == HookState::Status::proven;
    return could_start && vm.desired && desired_->is_armed && is_restart_allowed(vm) &&
           !vm.is_shared() && entry.health.has_failed(vm.desired->health_timeout);
}

HealthRemedy Reconciler::health_remedy(const Entry& entry, const HostContext& host) const {
    const std::optional<HealthShutdown>& shutdown = entry.health_shutdown;
    if (shutdown && host.now < shutdown->until) return HealthRemedy::await_shutdown;
    if (!may_restart_unhealthy(entry, host) || entry.health.restart_reason(host.now).empty())
        return HealthRemedy::none;
    if (!shutdown && entry.health.may_obey_button()) return HealthRemedy::press_button;
    return HealthRemedy::cut_power;
}

void Reconciler::note_health_action(Entry& entry, VmAction action, const Clocks& now) {
    const std::string why = entry.health.restart_reason(now.now);
    if (action == VmAction::destroy) entry.unhealthy_because = why;
    if (action == VmAction::shut_down && !why.empty())
        entry.health_shutdown = {after(now.now, shutdown_timeout(entry.vm, host_context(now))),
                                 why};
    if (action == VmAction::start) entry.may_have_old_press = false;
}

std::string Reconciler::take_health_cause(Entry& entry, ListedVm::End end) {
    const auto shutdown = std::exchange(entry.health_shutdown, std::nullopt);
    const std::string cut_because = std::exchange(entry.unhealthy_because, "");
    const bool has_obeyed = end == ListedVm::End::shut_down || end == ListedVm::End::unknown;
    return shutdown && has_obeyed ? shutdown->why : cut_because;
}

/// Such a shutdown must not count as a person's, which would keep the VM off.
bool Reconciler::may_obey_old_press(const Entry& entry, const Clocks& now) const {
    const LocalVm& vm = entry.vm;
    return entry.may_have_old_press && vm.desired && vm.desired->stays_off &&
           !vm.desired->health.empty() &&
           now.now < after(vm.owned_since, shutdown_timeout(vm, host_context(now)));
}

void Reconciler::watch_health(Entry& entry, const HostContext& host, Tasks& tasks) {
    const LocalVm& vm = entry.vm;
    HealthWatch& health = entry.health;
    const std::optional<HealthCheck> check = wanted_check(vm, entry.health_check);
    if (std::exchange(entry.health_check, check) != check) health.reset();
    if (health.is_healthy()) entry.may_have_old_press = false;
    // A guest that fails may obey the power button at any later time.
    const bool is_well = health.is_healthy() || !vm.desired || vm.desired->health.empty();
    if (is_well && entry.health_shutdown && host.now >= entry.health_shutdown->until)
        entry.health_shutdown.reset();
    if (!check) return;
    // Only inquestd watches the uplinks, and a new one needs some seconds to report a loss.
    const bool may_lack_uplink = vm.desired->lacks_uplink || !host.has_daemon;
    const bool lacks_network = may_lack_uplink && check->kind != HealthCheck::Kind::agent;
    // A guest that has panicked may be writing its crash dump.
    if (vm.actual->fault != ListedVm::Fault::none) return health.reset();
    if (lacks_network || !can_answer_checks(vm, host)) return health.excuse();
    if (health.begin_check(host.now))
        tasks.health_checks.push_back({vm.uuid, vm.name, *check, may_drain(vm, health, *desired_)});
    if (may_restart_unhealthy(entry, host) && health.begin_screenshot(host.now))
        tasks.screenshots[vm.uuid] = vm.name;
}

void Reconciler::remark_on_guest(const Entry& entry, Instant now) {
    using What = wire::VmRemark::What;
    const LocalVm& vm = entry.vm;
    if (vm.desired && is_ours(*vm.desired) && full_pools_.contains(vm.uuid))
        disk_report_.remarks.push_back({vm.uuid, What::full_pool, full_pools_.at(vm.uuid)});
    if (!vm.desired || !vm.is_active()) return;
    // QEMU answers nobody while it starts, so its silence counts from then on.
    const bool is_new =
        vm.pending.has(VmAction::start) || vm.start_ended > now - qemu_silence_timeout;
    if (vm.actual->is_silent && !is_new)
        disk_report_.remarks.push_back(
            {vm.uuid, What::silent_qemu,
             "check its storage and its process; Inquest does not restart it for that alone"});
    const Duration timeout = entry.health_timeout.value_or(unhealthy_report_delay);
    std::string remark = entry.health_check ? entry.health.remark(timeout, now) : "";
    if (remark.empty()) return;
    if (entry.health.has_failed(Duration::zero())) remark += why_not_restarted(vm, *desired_);
    const What what = entry.health.cannot_run(timeout, now) ? What::unchecked : What::unhealthy;
    disk_report_.remarks.push_back({vm.uuid, what, std::move(remark)});
}

}  // namespace inquest::vmguard
