#include "vmguard/proxmox/container_lister.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"
#include "vmguard/rules/local_vm.hpp"

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

/// A backup unlocks the container, unmounts it, and only then starts it.
constexpr Duration backup_restarts_within = 30s;

/// Each task but a backup holds the lock until the container has ended, or the task has given up.
void forget_survived_stop(const std::string& id) {
    if (!announced_stops.has(id) || is_stopped_by_backup(id)) return;
    const Descriptor lock = lock_vm(id, {});
    if (lock.is_open() && has_container_processes(id)) announced_stops.clear(id);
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

vmguard::ListedVm ContainerLister::listed(const Context& context, const Survey& cluster,
                                          const std::string& id) {
    const Container container(id);
    const Guest& guest = cluster.guest(id);
    HostGuest here(context, id);
    Known& known = known_[id];
    vmguard::ListedVm vm{.uuid = *vmguard::parse_uuid(domain::uuid_of_id(id)), .name = id};
    ContainerSight sight{.file = here.file_in(cluster),
                         .may_be_starting = is_orphan_starting(here),
                         .monitor = container.monitor(),
                         .has_processes = has_container_processes(id)};
    vm.autostart = sight.file.is_here && guest.starts_itself();
    if (!is_container_listed(here, sight)) return vm;
    const Assessment assessment = assess(cluster, id);
    if (!guest.settings.empty()) vm.defined = to_text(assessment.summary);
    vm.extra_disks = assessment.extra_disks;
    if (!sight.runs()) {
        // The monitor has sent the status before its own end.
        exits_.update();
        add_container_end(here, exits_.end_of(id), vm);
        return vm;
    }
    sight.has_ended_unseen =
        sight.monitor != known.monitor && sight.monitor != 0 && container.listening_monitor() == 0;
    sight.is_frozen = container.is_frozen();
    add_container_state(here, sight, known, vm);
    // Without control groups the guard sees no process of any container.
    if (vm.is_halted && container_groups().empty()) vm.is_halted = false;
    if (context.desired_of(id)) record_volumes(id, assessment.mounts);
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
