#include "heartbeat/core/cluster/saved_memory.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// A request to start the VM clears that report.
const VmFailure* report_of_save(const GuardedVm& vm) {
    const auto found = std::ranges::find(vm.failures, VmFailure::What::saved, &VmFailure::what);
    return found == vm.failures.end() ? nullptr : &*found;
}

bool is_saved_by_owner(const GuardedVm& vm) {
    const VmFailure* report = report_of_save(vm);
    return report != nullptr && report->epoch == vm.epoch;
}

}  // namespace

/// An owner that has only booted again is not lost. But if it has crashed after a request to start
/// the VM, the guest may have run, and the crash may have undone the removal of the image.
MemberId memory_node(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* node = vm.saved_memory ? state.member(vm.saved_memory->member) : nullptr;
    if (node == nullptr || vm.saved_memory->is_lost) return no_member_id;
    const bool has_failed = vm.owner && is_owner_fenced(state, vm) &&
                            node->departure == Departure::none &&
                            (node->condemnation || report_of_save(vm) == nullptr);
    return has_failed ? no_member_id : node->id;
}

bool is_hibernated(const ClusterState& state, const GuardedVm& vm) {
    if (state.level < 5) return is_saved_by_owner(vm);
    return memory_node(state, vm) != no_member_id && report_of_save(vm) != nullptr;
}

bool keeps_sleeping(const ClusterState& state, const GuardedVm& vm) {
    return state.level >= 5 && is_hibernated(state, vm);
}

void adopt_saved_memory(ClusterState& state) {
    for (GuardedVm& vm : state.vms.list) {
        if (!vm.saved_memory && is_owned(state, vm) && is_saved_by_owner(vm))
            vm.saved_memory = SavedMemory{vm.owner->member};
    }
}

}  // namespace inquest
