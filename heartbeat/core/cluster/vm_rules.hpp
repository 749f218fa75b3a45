// The rules for the ownership of guarded VMs, and for their target role.
//
// The central rule: an ownership ends only when the owner releases that boot's epoch, or when it is
// proven that this boot can no longer run the VM (docs/internals/safety.md).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

namespace inquest {

/// True if the owner provably cannot run the VM: its condemnation has a receipt, the machine has
/// booted another kernel, or it is cut off from every disk that the VM writes. A newer incarnation
/// under the same kernel proves nothing, nor does the member's removal. Pre: the VM has an owner.
bool is_owner_fenced(const ClusterState& state, const GuardedVm& vm);
/// The same for its owner or its co-owner.
bool is_boot_fenced(const ClusterState& state, const VmOwner& owner, const GuardedVm& vm);

/// True if these storages hold every disk that the VM writes; false if its disks are unknown. Pre:
/// `fenced_storages` is ascending.
bool are_disks_fenced(const std::vector<std::uint64_t>& fenced_storages, const GuardedVm& vm);

/// True if the VM has an owner that is not fenced.
bool is_owned(const ClusterState& state, const GuardedVm& vm);

/// A co-owner counts too. Such a member cannot be removed: its VMs must be moved or stopped first.
bool owns_any(const ClusterState& state, MemberId member);

/// True if maintenance mode exempts this member from automatic fencing. A node that fails before
/// its VMs have left is recovered, unless an administrator has left them there on purpose.
bool is_exempt_from_fencing(const ClusterState& state, const AgreedMember& member);

/// A disarmed cluster recovers no VM, but it still places one that its owner has released.
bool may_be_placed(const ClusterState& state, const GuardedVm& vm);

/// Clears the ownerships of a fenced member. Call it before removing the member or its condemnation
/// from the state, which would discard the receipt.
void clear_fenced_ownerships(ClusterState& state, MemberId member);

/// True if every fence level of the plan is confirmed by devices alone, without self-fencing. Only
/// then may a VM be set to keep running without a lease.
bool is_confirmed_by_devices(const FenceTopology& plan);
/// True if every fence level also has a power device. Only then is a VM really left running without
/// a lease, because a node that is cut off from its storage may still be alive.
bool is_confirmed_by_power(const ClusterState& state, const FenceTopology& plan);

/// True if the member owns a `keep-running` VM, which relies on such a plan.
bool owns_one_that_keeps_running(const ClusterState& state, MemberId member);

/// True if the VM's `--nodes` allow the member.
bool is_allowed_on(const GuardedVm& vm, MemberId member);

enum class HasCopy : std::uint8_t { no, yes };  ///< as in VmAssigned

/// Checks that the member's newest boot may own the VM. It does not check resources.
EntryRefusal check_owner(const ClusterState& state, const GuardedVm& vm, MemberId member,
                         HasCopy has_copy = HasCopy::no);

/// Makes that boot the owner under the next epoch, and ends the VM's move. It checks nothing.
void begin_ownership(const ClusterState& state, GuardedVm& vm, const VmOwner& boot);

/// True if the entry comes from the VM's owner, with the same boot and epoch.
template <typename Entry>
bool is_from_owner(const GuardedVm& vm, const Entry& entry) {
    return vm.owner && vm.owner->member == entry.member &&
           vm.owner->incarnation == entry.incarnation && vm.epoch == entry.epoch;
}

// Each applies one entry. A refusal may leave the state half changed (cluster_rules.hpp).

/// A VM without an owner may already run on a node. That node reports it, and becomes its owner.
EntryRefusal adopt(ClusterState& state, GuardedVm& vm, const VmGuarded::Running& running);
EntryRefusal set_target(ClusterState& state, const VmTargetSet& entry);
EntryRefusal set_cluster_target(ClusterState& state, const ClusterTargetSet& entry);
EntryRefusal assign_owner(ClusterState& state, const VmAssigned& entry);
/// Also accepted from a condemned or an earlier boot: its report about itself is still true.
EntryRefusal release(ClusterState& state, const VmReleased& entry);
EntryRefusal record_failure(ClusterState& state, const VmFailed& entry);
EntryRefusal record_progress(ClusterState& state, const VmProgressed& entry);

}  // namespace inquest
