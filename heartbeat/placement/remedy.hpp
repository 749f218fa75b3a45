// Decides whether a remedy can help a VM.
//
// The planner asks before it orders a remedy, and the node that carries it out asks again before
// each step. Each `why_not` function returns the reason against its remedy, or an empty text.
#pragma once

#include "heartbeat/placement/scheduler.hpp"

#include <string>
#include <vector>

namespace inquest::placement {

/// That member's finding that a disk of the VM hangs or fails there; null if it reports neither.
const Finding* lost_storage(const Scheduler& scheduler, const GuardedVm& vm, MemberId member);

/// The nodes other than its owner that have just read all disks of the VM.
std::vector<MemberId> readers_of(const ClusterState& state, const Scheduler& scheduler,
                                 const GuardedVm& vm, Duration age_max = evidence_age_max);

/// True if a VM without its uplink is better off on that node. One that has lost another storage
/// will do while no node reads that storage, because it is not fenced then.
bool is_refuge(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
               MemberId other);

/// True if the VM's disks are late on its destination, which could not open them now.
bool is_destination_in_doubt(const Scheduler& scheduler, const GuardedVm& vm);

/// Judges the destination of an owned VM's move. The text follows that node's name.
std::string why_not_arrive(const Scheduler& scheduler, const GuardedVm& vm);

/// The node that would get the VM if its owner gave up its start or its present move;
/// `no_member_id` if no other node fits and has its disks.
MemberId next_node(const Scheduler& scheduler, const GuardedVm& vm);

/// As failure_rank(), but 0 unless the cluster has ordered a move to that node within a day. The
/// ledger has no time for a person's move. The time of a failed retry counts for the earlier tries.
std::ptrdiff_t recent_failure_rank(const GuardedVm& vm, MemberId target, std::int64_t wall_seconds);

/// A drain plans its first tries from this state, because a failed move may be months old.
ClusterState without_failed_moves(ClusterState state);

/// Judges a restart for a failed health check. The guard adds what only the VM's node knows.
std::string why_not_restart(const ClusterState& state, const Scheduler& scheduler,
                            const GuardedVm& vm);

/// Judges the fence of a host for lost storage, apart from its guarded VMs.
std::string why_not_fence(const ClusterState& state, const Scheduler& scheduler, const Host& host,
                          std::int64_t wall_seconds);
/// True if nothing speaks against that fence, no guest loses by it, and one gains. The coordinator
/// asks before it condemns the host, and for as long as it hears the condemned host.
bool helps_to_fence(const ClusterState& state, const Hosts& hosts, const Host& host,
                    std::int64_t wall_seconds);

}  // namespace inquest::placement
