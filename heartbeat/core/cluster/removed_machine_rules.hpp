// The rules for a storage cut or a lease that outlives its member. From cluster level 4 on.
//
// A device knows a machine by a name, a plug or an address. A *successor* shares one of them with
// the removed machine, so its own unfencing would let both write. It waits for a proof that the
// removed machine has stopped.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

namespace inquest {

/// NTP may make the clock that times a removed machine up to a tenth faster. So only this part of
/// its reading counts, and a wait takes that much longer.
constexpr Duration certainly_elapsed(Duration reading) { return reading / 10 * 9; }
constexpr Duration with_clock_allowance(Duration wait) { return wait / 9 * 10; }

/// Call it before the member and its plugs are removed.
EntryRefusal keep_unproven_cut(ClusterState& state, const AgreedMember& member);

/// A recovery of the quorum rests on a person's word that the other nodes are off. Where only
/// inquestd was stopped, their VMs run until their leases end. Call it before they are removed.
void keep_excluded_leases(ClusterState& state, MemberId survivor);
/// True if a recovery has removed this machine. It is not cut off from any storage.
bool is_excluded_by_recovery(const ClusterState& state, const RemovedMachine& machine);
/// The whole wait for the leases of such machines; nothing once they have all ended.
std::optional<Duration> wait_after_recovery(const ClusterState& state);

/// The removed machine that this member succeeds; nullptr if there is none.
const RemovedMachine* predecessor_of(const ClusterState& state, const AgreedMember& member);
/// True if the member is a successor, and a storage device covers a disk of the VM.
bool awaits_predecessor(const ClusterState& state, const AgreedMember& member, const GuardedVm& vm);

EntryRefusal prove_removed_off(ClusterState& state, const RemovedMachineOff& off);
/// Another kernel on the hardware of a removed machine is a receipt too.
void forget_earlier_boots(ClusterState& state, const AgreedMember& booted);

}  // namespace inquest
