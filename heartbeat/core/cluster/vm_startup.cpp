#include "heartbeat/core/cluster/vm_startup.hpp"

#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

namespace inquest {
namespace {

bool has_own_order(const GuardedVm& vm) { return !service_options(vm.settings).after.empty(); }

/// A failover gives a VM its new node while the later VMs of its old one still wait for it.
bool has_just_left(const GuardedVm& vm, MemberId node) {
    const bool is_up = vm.progress && vm.progress->seconds >= vm.startup.up_seconds;
    return !is_up && node != no_member_id && vm.last_node == node;
}

bool is_listed_before(const ClusterState& state, const GuardedVm& first, const GuardedVm& second) {
    const MemberId node = last_node_of(state, second);
    const bool share_a_node = last_node_of(state, first) == node || has_just_left(first, node);
    // Within one order Proxmox VE goes by the IDs, with which the uuids ascend.
    if (first.startup.order == second.startup.order)
        return share_a_node && first.startup.up_seconds > 0 && first.uuid < second.uuid;
    return first.startup.order < second.startup.order &&
           (share_a_node || second.startup.order != no_start_order);
}

}  // namespace

EntryRefusal record_startup(ClusterState& state, const VmStartupChanged& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return EntryRefusal::no_vm;
    if (vm->startup == entry.startup) return EntryRefusal::already;
    vm->startup = entry.startup;
    return EntryRefusal::none;
}

std::string startup_text(const VmStartup& startup) {
    std::string parts;
    if (startup.order != no_start_order) parts += ",order=" + std::to_string(startup.order);
    if (startup.up_seconds > 0) parts += ",up=" + std::to_string(startup.up_seconds);
    if (startup.down_seconds > 0) parts += ",down=" + std::to_string(startup.down_seconds);
    return parts.erase(0, 1);
}

std::uint32_t platform_order(const GuardedVm& vm) {
    return may_lead_others(vm) ? vm.startup.order : no_start_order;
}

bool may_lead_others(const GuardedVm& vm) {
    return (vm.startup.order != no_start_order || vm.startup.up_seconds > 0) && !has_own_order(vm);
}

bool starts_before(const ClusterState& state, const GuardedVm& first, const GuardedVm& second) {
    return is_listed_before(state, first, second) &&
           first.settings.priority >= second.settings.priority && !has_own_order(first) &&
           !has_own_order(second);
}

}  // namespace inquest
