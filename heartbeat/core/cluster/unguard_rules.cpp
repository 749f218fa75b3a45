#include "heartbeat/core/cluster/unguard_rules.hpp"

#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

bool has_hypervisor(const AgreedMember& member) {
    return member.join_state == AgreedMember::JoinState::joined && member.role != Role::witness;
}

EntryRefusal check_keep_node(const ClusterState& state, const GuardedVm& vm, MemberId id) {
    const AgreedMember* keep_node = state.member(id);
    if (keep_node == nullptr) return EntryRefusal::no_member;
    if (!has_hypervisor(*keep_node)) return EntryRefusal::not_allowed;
    if (is_owned(state, vm) && vm.owner->member != id) return EntryRefusal::owned;
    if (may_be_migrating(state, vm)) return EntryRefusal::owned;
    const bool has_drifted = vm.drift.what != VmDrift::What::none;
    if (has_drifted && vm.drift.member != id && state.member(vm.drift.member) != nullptr)
        return EntryRefusal::drifted;
    const MemberId saved_on = memory_node(state, vm);
    if (saved_on != no_member_id && saved_on != id) return EntryRefusal::memory_elsewhere;
    // To forget an older VM would leave its definitions behind.
    return state.vms.unguarded.size() < guarded_vms_max ? EntryRefusal::none
                                                        : EntryRefusal::no_room;
}

UnguardedVm unguarded(const ClusterState& state, const GuardedVm& vm, MemberId keep_node) {
    UnguardedVm record{
        .uuid = vm.uuid, .name = vm.name, .index = state.index, .keep_node = keep_node};
    // A new definition would discard the saved memory.
    if (vm.drift.member != keep_node && memory_node(state, vm) != keep_node)
        record.definition = vm.settings.definition;
    for (const AgreedMember& member : state.members) {
        if (has_hypervisor(member)) record.pending.push_back(member.id);
    }
    return record;
}

void strike(GuardedVms& vms, UnguardedVm& vm, MemberId member) {
    std::erase(vm.pending, member);
    if (member == vm.keep_node) vm.definition = {};
    if (vm.pending.empty())
        vms.unguarded.erase(vms.unguarded.begin() + (&vm - vms.unguarded.data()));
}

}  // namespace

EntryRefusal unguard(ClusterState& state, const VmUnguarded& entry) {
    GuardedVms& vms = state.vms;
    const GuardedVm* vm = vms.vm(entry.uuid);
    if (vm == nullptr) return EntryRefusal::no_vm;
    if (vm->co_owner) return EntryRefusal::moving;
    if (is_owned(state, *vm)) {
        const AgreedMember* owner = state.member(vm->owner->member);
        const bool says_so = owner != nullptr && owner->id == entry.owner &&
                             owner->incarnation == vm->owner->incarnation && !owner->condemnation;
        if (!says_so) return EntryRefusal::owned;
    }
    if (entry.keep_node != no_member_id) {
        const EntryRefusal refusal = check_keep_node(state, *vm, entry.keep_node);
        if (refusal != EntryRefusal::none) return refusal;
        vms.unguarded.push_back(unguarded(state, *vm, entry.keep_node));
    }
    vms.list.erase(vms.list.begin() + (vm - vms.list.data()));
    return EntryRefusal::none;
}

EntryRefusal finish_unguard(ClusterState& state, const VmUnguardDone& entry) {
    UnguardedVm* vm = find_in(state.vms.unguarded, [&](const UnguardedVm& each) {
        return each.uuid == entry.uuid && each.index == entry.unguarded;
    });
    if (vm == nullptr || !is_pending(*vm, entry.member)) return EntryRefusal::already;
    strike(state.vms, *vm, entry.member);
    return EntryRefusal::none;
}

void forget_in_unguarded(GuardedVms& vms, MemberId gone) {
    for (std::size_t i = vms.unguarded.size(); i > 0; --i) strike(vms, vms.unguarded[i - 1], gone);
}

bool may_be_migrating(const ClusterState& state, const GuardedVm& vm) {
    return is_owned(state, vm) && !vm.is_claimed && vm.destination != no_member_id &&
           vm.destination != vm.owner->member;
}

bool is_pending(const UnguardedVm& vm, MemberId member) {
    return std::find(vm.pending.begin(), vm.pending.end(), member) != vm.pending.end();
}

}  // namespace inquest
