#include "heartbeat/core/cluster/last_node.hpp"

namespace inquest {

MemberId last_node_of(const ClusterState& state, const GuardedVm& vm) {
    if (!vm.owner || vm.is_claimed || has_failed_to_start(vm)) return vm.last_node;
    const AgreedMember* before = state.member(vm.last_node);
    const AgreedMember* owner = state.member(vm.owner->member);
    if (before == nullptr || owner == nullptr || vm.is_placed_by_hand) return vm.owner->member;
    // An owner that went down without a quorum has released nothing, and may boot after that node.
    const bool is_handed_on =
        before->departure == Departure::announced || owner->departure != Departure::none;
    return is_handed_on ? vm.last_node : vm.owner->member;
}

void note_last_node(const ClusterState& state, GuardedVm& vm) {
    if (state.level >= 4) vm.last_node = last_node_of(state, vm);
}

}  // namespace inquest
