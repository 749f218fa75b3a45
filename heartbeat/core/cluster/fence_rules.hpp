// The rules for the ledger's entries about fence devices, plans and attempts.
//
// Each function applies one entry to the state, or returns why it is refused. A refusal may leave
// the state half changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

// ---- Configuration ------------------------------------------------------------------------------

/// fence_problems.hpp checks that devices and plans fit together.
EntryRefusal set_device(ClusterState& state, const FenceDeviceSet& set);
/// Refused while a plan names the device.
EntryRefusal drop_device(ClusterState& state, const FenceDeviceDropped& dropped);
/// Also accepted for a condemned member, so that a broken plan can be repaired during an outage. A
/// running attempt is not affected.
EntryRefusal set_plan(ClusterState& state, const FencePlanSet& set);
EntryRefusal set_storm_guard(ClusterState& state, const FenceRateLimitSet& set);
/// Removes a former member from the runners and the plugs of all devices.
void forget_in_devices(ClusterState& state, MemberId gone);

/// Accepted for the member's present boot, and for a power device of its plan that is unchanged.
/// A new boot, a change of the device and a plan without it each void an "on".
EntryRefusal record_power(ClusterState& state, const PowerReported& seen);
bool has_reported_on(const AgreedMember& member, const std::string& device);

// ---- Attempts -----------------------------------------------------------------------------------

/// The fence whose age decides whether another may begin: the oldest of the last `limit`, without
/// that of this condemnation. nullptr: there have been fewer.
const RecentFence* limiting_fence(const ClusterState& state, std::uint64_t condemnation);

/// True if an attempt of this condemnation has been counted towards the limit on fencing storms.
bool is_counted(const ClusterState& state, const Condemnation& condemnation);

/// True if the limit on recent fencings is reached. `age` is that of limiting_fence(). Entries of
/// cluster level 0 carry none, and are judged by the wall clock.
bool is_storm_active(const ClusterState& state, std::uint64_t condemnation,
                     std::int64_t wall_seconds, std::optional<Duration> age);

/// Needs an armed cluster, a condemnation without hold or receipt, the next attempt number, and
/// members that may run the devices. A manual request needs no arming, and ignores the storm limit.
EntryRefusal begin_fence(ClusterState& state, const FenceBegun& begun);

/// Records that agent calls of the attempts are unanswered: their devices may still act.
void abandon_orders(const ClusterState& state, Condemnation& condemnation);
/// The abandoned order of a member whose receipt is final. No further order can follow it.
std::optional<OpenOrder> abandoned_after_receipt(const Condemnation& condemnation);
/// Ends that order, so that it holds up neither a power-on nor the member's next boot.
EntryRefusal expire_abandoned(const ClusterState& state, Condemnation& condemnation,
                              const OrderEnded& ended);
/// Records an automatic fencing for the limit on fencing storms. From cluster level 4 on, those for
/// lost storage have a count of their own (recovery_rules.hpp).
void count_fence(ClusterState& state, AgreedMember& member, std::int64_t wall_seconds);
/// A new boot ends the member's condemnation, but not the agent calls that are still running.
void keep_open_orders(const ClusterState& state, AgreedMember& member);
/// The last successful task of a fence level gives a receipt. A storage fence gives one only if it
/// covers every VM of the node. Otherwise it frees the VMs that it covers, and the other fence
/// levels continue. A power-off that is confirmed later replaces the receipt of a storage fence.
EntryRefusal record_fence_result(ClusterState& state, const FenceResultRecorded& answered);
/// Gives the condemned member the receipt that its attempts have earned, if any.
void conclude_attempts(const ClusterState& state, AgreedMember& member);
/// Fails the condemned member's tasks that a contradicted device has confirmed. A receipt stays
/// only if another attempt gives it too.
void void_contradicted_results(const ClusterState& state, AgreedMember& member);

/// True if the condemnation still records the results of its devices.
bool takes_results(const ClusterState& state, const Condemnation& condemnation);
/// Fails the tasks whose results have not come, although their orders must be over. No member
/// gives an order after the receipt, so the wait counts from there. Pre: the attempt exists.
EntryRefusal expire_attempt(const ClusterState& state, Condemnation& condemnation,
                            const OrderEnded& ended);
/// Records that the self-fencing wait is over: a receipt if the plan says so, or one task of a
/// fence level that needs more. Returns false if it is neither.
bool record_self_fence(const ClusterState& state, const AgreedMember& member,
                       Condemnation& condemnation);

}  // namespace inquest
