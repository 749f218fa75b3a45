#include "vmguard/proxmox/container_lister.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <utility>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using RunState = vmguard::ListedVm::RunState;

/// A monitor that outlives its container for this long hangs.
constexpr Duration monitor_hangs_after = 30s;
/// A backup unlocks the container, unmounts it, and only then starts it.
constexpr Duration backup_restarts_within = 30s;

/// Each task but a backup holds the lock until the container has ended, or the task has given up.
void forget_survived_stop(const std::string& id) {
    if (!announced_stops.has(id) || is_stopped_by_backup(id)) return;
    const Descriptor lock = lock_vm(id, {});
    if (lock.is_open() && has_container_processes(id)) announced_stops.clear(id);
}

/// True while the `pct start` of the last guard may still start the container.
bool is_orphan_starting(const std::string& id) {
    if (!orphans.has(id)) return false;
    if (lock_vm(id, {}).is_open()) orphans.clear(id);
    return true;
}

}  // namespace

/// One backup job may go on with other guests for hours.
void ContainerLister::forget_finished_backup(const Context::View& view, const std::string& id) {
    std::optional<Instant>& locked = known_[id].backed_up;
    if (!backup_stops.has(id)) return locked.reset();
    if (!locked || value_of(view.cluster.guest(id).settings, "lock") == "backup")
        locked = boot_now();
    if (view.read > *locked + backup_restarts_within) backup_stops.clear(id);
}

void ContainerLister::add_end(vmguard::ListedVm& vm) {
    // The monitor has sent the status before its own end.
    exits_.update();
    vm.end = exits_.end_of(vm.name);
    vm.is_start_waiting = waiting_start(vm.name).has_value();
    if (announced_stops.has(vm.name)) return add_announced_end({}, vm);
    if (vm.end != vmguard::ListedVm::End::rebooted) return;
    // Proxmox VE restarts the unit without the hook, which the assertion refuses. So the guard
    // makes that start, at once.
    vm.ended_by = "a reboot from inside";
    vm.is_start_waiting = true;
}

vmguard::ListedVm ContainerLister::listed(const Context& context, const Survey& cluster,
                                          const std::string& id) {
    const Container container(id);
    const Guest& guest = cluster.guest(id);
    const bool is_filed = guest.node == cluster.self;
    const auto desired = context.desired_of(id);
    vmguard::ListedVm vm{.uuid = *vmguard::parse_uuid(domain::uuid_of_id(id)), .name = id};
    vm.autostart = is_filed && is_on(guest.settings, "onboot");
    const bool may_be_starting = is_orphan_starting(id);
    vm.pid = container.monitor();
    const bool has_processes = has_container_processes(id);
    const bool runs = may_be_starting || vm.pid != 0 || has_processes;
    if (!runs && desired && !vmguard::is_ours(*desired)) announced_stops.clear(id);
    // A migration may take the file away before the rules have seen its stop.
    if (!runs && !is_filed && !announced_stops.has(id)) return vm;
    const Assessment assessment = assess(cluster, id);
    if (!guest.settings.empty()) vm.defined = to_text(assessment.summary);
    vm.extra_disks = assessment.extra_disks;
    if (!runs) return add_end(vm), vm;

    Known& known = known_[id];
    const bool is_new_monitor = std::exchange(known.monitor, vm.pid) != vm.pid;
    if (is_new_monitor) known.had_processes.reset();
    // The processes may have ended before this guard started.
    const bool has_ended_unseen =
        is_new_monitor && vm.pid != 0 && container.listening_monitor() == 0;
    if (has_processes || has_ended_unseen) known.had_processes = boot_now();
    const bool hangs =
        known.had_processes && boot_now() - *known.had_processes >= monitor_hangs_after;
    vm.run_state = hangs                   ? RunState::crashed
                   : container.is_frozen() ? RunState::paused
                                           : RunState::running;
    vm.live = vm.defined;
    vm.interrupted = vm.run_state == RunState::paused && interruptions.has(id);
    if (!is_filed && has_processes) vm.registered_on = guest.node;
    vm.has_job = is_locked_by_task(cluster, id);
    if (vm.has_job) vm.restart_blocker = "it is locked (" + guest.settings.at("lock") + ")";
    if (cluster.in_ha.contains(id)) vm.restart_blocker = "Proxmox's HA manages it";
    if (desired) record_volumes(id, assessment.mounts);
    forget_survived_stop(id);
    return vm;
}

ContainerLister::Result ContainerLister::take(const Context& context, const Context::View& view,
                                              const std::set<std::string>& guarded) {
    auto ids = Container::ids();
    if (!ids) return {Error{ids.error()}};
    exits_.update();
    for (const auto& [id, guest] : view.cluster.guests) {
        if (guest.is_container && guest.node == view.cluster.self) ids->insert(id);
    }
    for (const std::string& id : guarded) {
        if (has_container_assertion(id)) ids->insert(id);
    }
    std::erase_if(known_, [&](const auto& one) { return !ids->contains(one.first); });
    Result result;
    for (const std::string& id : *ids) {
        // An empty group may outlast its container, whose ID a VM then takes.
        const Guest& guest = view.cluster.guest(id);
        const bool is_vm = (!guest.node.empty() && !guest.is_container) || Qemu::of(id);
        if (is_vm && !Container(id).runs()) continue;
        forget_finished_backup(view, id);
        const vmguard::ListedVm& vm = result.containers[id] = listed(context, view.cluster, id);
        if (vm.live.empty() || !guarded.contains(id)) continue;
        const std::uint64_t limit = domain::parse_summary(vm.live).memory_mib;
        if (const std::uint64_t used = Container(id).used_memory_mib(); used < limit)
            result.promised.push_back({.max_mib = static_cast<std::uint32_t>(limit - used)});
    }
    return result;
}

}  // namespace inquest::proxmox
