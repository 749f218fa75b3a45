// Formats the reason why a VM waits for a node.
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/placement/plans.hpp"

#include <fmt/format.h>

namespace inquest::placement {
namespace {

std::string_view reason_for(Hold hold) {
    if (hold == Hold::storm) return "another node may have been fenced within fence.window";
    return hold == Hold::same_fate ? "another node of its failure domain is missing too"
                                   : "other nodes are missing too";
}

std::string why_not_fenced(const ClusterState& state, const GuardedVm& vm) {
    if (const auto wait = wait_after_recovery(state); wait && !is_owned(state, vm))
        return "a lease from before the recovery may still run; that wait ends by itself, about " +
               text(std::chrono::ceil<std::chrono::seconds>(with_clock_allowance(*wait))) +
               " after the recovery";
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    if (owner != nullptr && owner->condemnation && owner->condemnation->hold != Hold::none)
        return fmt::format(
            "the fencing of {0} is held, as {1}; `inquest release {0}` ends the hold", owner->name,
            reason_for(owner->condemnation->hold));
    return fmt::format("{} is not fenced yet, and may still run it",
                       owner == nullptr ? "its owner" : owner->name);
}

std::string why_drifted(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* where = state.member(vm.drift.member);
    const std::string node = where == nullptr ? "its last node" : where->name;
    const std::string remedy = fmt::format(
        "; `inquest vm start {}` starts it from the disks that were agreed on last, and loses any "
        "newer data",
        shell_name(vm.name, "", "--from-agreed"));
    if (vm.drift.what == VmDrift::What::changing)
        return fmt::format("{} was moving its disks ({}): see which ones are whole{}", node,
                           vm.drift.about, remedy);
    if (vm.drift.what == VmDrift::What::unwatched)
        return fmt::format("waits for {}: its guard was down, and would have missed a snapshot{}",
                           node, remedy);
    return fmt::format("waits for {}: only that node reaches its disks ({}){}", node,
                       vm.drift.about, remedy);
}

std::string why_saved(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* node = state.member(memory_node(state, vm));
    return fmt::format(
        "waits for {}, which has its saved memory; `inquest vm move {}` gives that up",
        node == nullptr ? "its last node" : node->name, shell_name(vm.name, "NODE", "--restart"));
}

std::string why_after(const GuardedVm& vm, const GuardedVm& awaited) {
    const ServiceOptions order = service_options(vm.settings);
    if (order.after.empty()) {
        const Duration up = std::chrono::seconds(awaited.startup.up_seconds);
        return fmt::format("waits until {} {}, by the start order of Proxmox VE", awaited.name,
                           up == Duration::zero() ? "runs" : "has run for " + text(up));
    }
    const bool has_check = !service_options(awaited.settings).health.empty();
    const std::string delay = order.after_delay ? "has run for " + text(*order.after_delay) : "";
    const std::string until = !has_check      ? (delay.empty() ? "runs" : delay)
                              : delay.empty() ? "is healthy"
                                              : "is healthy or " + delay;
    return fmt::format("waits until {} {}, for at most {}{}", awaited.name, until,
                       text(order.after_timeout),
                       awaited.target_role == TargetRole::stopped
                           ? "; `inquest vm start " + shell_name(awaited.name) + "` starts that"
                           : "");
}

std::string why_returning(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* last = state.member(last_node_of(state, vm));
    return "waits a moment for its last node" + (last == nullptr ? "" : ", " + last->name);
}

/// True if the reason has a subject of its own. Otherwise the VM is its subject.
bool has_own_subject(const GuardedVm& vm, VmBlocker blocker) {
    if (blocker == VmBlocker::drifted) return vm.drift.what == VmDrift::What::changing;
    return blocker == VmBlocker::not_armed || blocker == VmBlocker::owner_not_fenced ||
           blocker == VmBlocker::no_node || blocker == VmBlocker::group ||
           blocker == VmBlocker::no_memory;
}

}  // namespace

std::string why_waiting(const ClusterState& state, const WaitingVm& waiting) {
    const GuardedVm& vm = *state.vms.vm(waiting.vm);
    switch (waiting.blocker) {
        case VmBlocker::not_armed: return "the cluster only observes (`inquest arm`)";
        case VmBlocker::owner_not_fenced: return why_not_fenced(state, vm);
        case VmBlocker::given_up:
            return fmt::format("has failed more than {} times, and waits for `inquest vm start {}`",
                               vm.settings.restarts.most, shell_name(vm.name));
        case VmBlocker::backing_off: return "has failed, and is restarted after a delay";
        case VmBlocker::drifted: return why_drifted(state, vm);
        case VmBlocker::saved_memory: return why_saved(state, vm);
        case VmBlocker::no_node: return "no node can run it";
        case VmBlocker::awaits_destination: return "waits for the node that it has migrated to";
        case VmBlocker::group:
            return fmt::format("each node that may run it runs another VM of group {}",
                               vm.settings.group);
        case VmBlocker::no_memory:
            return fmt::format("no node that may run it has {} MiB free", vm.settings.memory_mib);
        case VmBlocker::nodes_busy: return "waits until others have started";
        case VmBlocker::awaits_order: return why_after(vm, *state.vms.vm(waiting.awaited));
        case VmBlocker::awaits_last_node: return why_returning(state, vm);
        case VmBlocker::higher_priority: return "waits until a higher priority has started";
        case VmBlocker::none: return "is about to start";
    }
    return "waits";
}

std::string describe(const ClusterState& state, const WaitingVm& waiting) {
    const GuardedVm& vm = *state.vms.vm(waiting.vm);
    return fmt::format("{} {}{}", vm.name, has_own_subject(vm, waiting.blocker) ? "waits: " : "",
                       why_waiting(state, waiting));
}

}  // namespace inquest::placement
