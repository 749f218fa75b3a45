// The rules for a move that is under way (VmMove): how an administrator changes or cancels it, and
// how it ends without a new owner. set_target() in vm_rules.hpp begins a move.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

namespace inquest {

/// True while only the owner can end the VM's move.
bool is_move_under_way(const ClusterState& state, const GuardedVm& vm);

/// Applies a new request to the running move. Pre: is_move_under_way().
EntryRefusal change_move(GuardedVm& vm, const VmTargetSet& entry);
/// The VM stays where it is. Pre: it has an owner.
void end_move(const ClusterState& state, GuardedVm& vm, FailedMove::Cause cause, std::string why);

/// 0 if no move from the VM's owner has failed to reach that node; otherwise higher for a later
/// failure. Below level 4 the ledger knows only the last one.
std::ptrdiff_t failure_rank(const GuardedVm& vm, MemberId target);
EntryRefusal fail_move(ClusterState& state, const VmMoveFailed& entry);
/// The member has lost the copies that had migrated to it, so no VM waits for it.
void forget_migrations_to(ClusterState& state, MemberId member);
/// Cancels all moves to a condemned member. Their VMs stay where they are.
void end_moves_to(ClusterState& state, const AgreedMember& member);

}  // namespace inquest
