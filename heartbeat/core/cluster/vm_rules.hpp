// When the sentences about guarded VMs are accepted, and what they make of what is agreed.
//
// One rule carries all others: an ownership ends by the owner's own release of that very boot and
// epoch, or by a proof that this boot runs nothing any more, and by nothing else
// (docs/internals/safety.md).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

namespace inquest {

/// Has it been proven that the VM's owner cannot run it any more: by a receipt of its condemnation,
/// because another kernel runs on that machine, or because devices keep it from every disk that the
/// VM writes? A newer number under the same kernel, and a member that is no member any more, prove
/// nothing. Pre: it has an owner.
bool proven_over(const ClusterState& state, const GuardedVm& vm);

/// Do these storages hold every disk that the VM writes? Of one whose disks are not known they do
/// not. `cut`: ascending.
bool lies_on(const std::vector<std::uint64_t>& cut, const GuardedVm& vm);

/// Somebody owns it, and nothing has proven the contrary.
bool is_owned(const ClusterState& state, const GuardedVm& vm);

/// Such a member is not removed: its VMs are to be moved or stopped first.
bool owns_any(const ClusterState& state, MemberId member);

/// Does maintenance keep the cluster from condemning and fencing this member by itself? A node that
/// fails before its VMs have left is recovered, unless a person has left them there on purpose.
bool is_spared(const ClusterState& state, const AgreedMember& member);

/// A disarmed cluster recovers no VM, but it finishes a move or a hand-over.
bool may_be_placed(const ClusterState& state, const GuardedVm& vm);

/// To be called before the condemnation of `member`, or the member itself, goes from the state:
/// with it the proof would be forgotten.
void keep_proof(ClusterState& state, MemberId member);

/// Does nothing but a device's word, that it was switched off or cut off, prove that a node of this
/// plan runs nothing? Only there may a guest keep running without a lease.
bool is_confirmed_by_devices(const FencePlan& plan);
/// The same where each level has a device that switches the machine's power: only there is a guest
/// left running without a lease, for a node that is cut off from its storage may be alive.
bool is_confirmed_by_power(const ClusterState& state, const FencePlan& plan);

/// Does a guest of that member rest on its being so?
bool owns_one_that_keeps_running(const ClusterState& state, MemberId member);

/// Is the member among the nodes that a person has named for the VM?
bool is_allowed_on(const GuardedVm& vm, MemberId member);

enum class HasCopy : std::uint8_t { no, yes };  ///< as in VmGiven

/// Whether the newest boot of that member may own the VM at all, as far as the member goes.
EntryRefusal check_owner(const ClusterState& state, const GuardedVm& vm, MemberId member,
                         HasCopy has_copy = HasCopy::no);

/// Does the entry come from the VM's owner, of that very boot and epoch?
template <typename Said>
bool is_owners(const GuardedVm& vm, const Said& said) {
    return vm.owner && vm.owner->member == said.member &&
           vm.owner->incarnation == said.incarnation && vm.epoch == said.epoch;
}

// Each takes a state that it may spoil where it refuses (cluster_rules.hpp).

EntryRefusal take_definition(ClusterState& state, const DefinitionPart& said);
/// What becomes of an isolated guest stays as it is while it has an owner, who goes by it.
EntryRefusal guard(ClusterState& state, const VmGuarded& said);
EntryRefusal want(ClusterState& state, const VmWanted& said);
EntryRefusal give(ClusterState& state, const VmGiven& said);
/// Also of a condemned boot, and one that was followed by another: what it says of itself is true.
EntryRefusal release(ClusterState& state, const VmReleased& said);
EntryRefusal note_failure(ClusterState& state, const VmFailed& said);
/// Only of an owner that is not condemned: what it says of its guest replaces what was agreed.
EntryRefusal follow(ClusterState& state, const VmFollowed& said);
EntryRefusal note_drift(ClusterState& state, const VmDrifted& said);

}  // namespace inquest
