// Runs the health checks of this node's VMs, and reports guests and QEMUs that do not answer.
#include "vmguard/rules/reconciler.hpp"

namespace inquest::vmguard {
namespace {

/// The time after which a VM without a restart left gets its finding.
constexpr Duration unhealthy_report_delay = std::chrono::minutes(1);

bool has_restart_left(const LocalVm& vm) { return vm.desired->health_timeout > Duration::zero(); }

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
    return could_start && vm.desired && desired_->is_armed && has_restart_left(vm) &&
           entry.health.has_failed(vm.desired->health_timeout);
}

void Reconciler::watch_health(Entry& entry, const HostContext& host, Tasks& tasks) {
    const LocalVm& vm = entry.vm;
    HealthWatch& health = entry.health;
    const bool runs_here =
        vm.desired && is_ours(*vm.desired) && !vm.is_desired_stale() && vm.is_active();
    const std::string wanted = runs_here ? vm.desired->health : "";
    if (std::exchange(entry.health_check, wanted) != wanted) health.reset();
    if (wanted.empty()) return;
    auto check = parse_health_check(wanted);
    if (!check) return;
    // Only inquestd watches the uplinks, and a new one needs some seconds to report a loss.
    const bool may_lack_uplink = vm.desired->lacks_uplink || !host.has_daemon;
    const bool lacks_network = may_lack_uplink && check->kind != HealthCheck::Kind::agent;
    // A guest that has panicked may be writing its crash dump.
    if (vm.actual->fault != ListedVm::Fault::none) return health.reset();
    if (lacks_network || !can_answer_checks(vm, host)) return health.excuse();
    if (check->kind == HealthCheck::Kind::tcp && check->target.empty()) {
        if (!vm.has_definition()) return health.excuse();
        if (!vm.text.probes.empty()) check->target = vm.text.probes.front();
    }
    if (health.begin_check(host.now)) tasks.health_checks.push_back({vm.uuid, vm.name, *check});
    if (may_restart_unhealthy(entry, host) && health.begin_screenshot(host.now))
        tasks.screenshots[vm.uuid] = vm.name;
}

void Reconciler::remark_on_guest(const Entry& entry, Instant now) {
    using What = wire::VmRemark::What;
    const LocalVm& vm = entry.vm;
    if (vm.desired && is_ours(*vm.desired) && full_pools_.contains(vm.uuid))
        disk_report_.remarks.push_back({vm.uuid, What::full_pool, full_pools_.at(vm.uuid)});
    if (!vm.desired || !vm.is_active()) return;
    if (vm.actual->is_silent)
        disk_report_.remarks.push_back(
            {vm.uuid, What::silent_qemu,
             "check its storage and its process; Inquest does not restart it for that"});
    const Duration timeout =
        has_restart_left(vm) ? vm.desired->health_timeout : unhealthy_report_delay;
    std::string remark = entry.health_check.empty() ? "" : entry.health.remark(timeout, now);
    if (remark.empty()) return;
    if (entry.health.has_failed(timeout) && !has_restart_left(vm))
        remark += "; it has used up its restarts";
    else if (entry.health.has_failed(timeout) && !desired_->is_armed)
        remark += "; an armed cluster would restart it";
    const What what = entry.health.cannot_run(timeout, now) ? What::unchecked : What::unhealthy;
    disk_report_.remarks.push_back({vm.uuid, what, std::move(remark)});
}

}  // namespace inquest::vmguard
