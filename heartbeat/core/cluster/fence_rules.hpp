// When the sentences about fence devices, plans and attempts are accepted, and what they make of
// the state. Each takes a state that it may spoil where it refuses (cluster_rules.hpp works on a
// copy).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

// ---- Configuration ------------------------------------------------------------------------------

/// Whether the parts fit together is a relation of the configuration (fence_problems.hpp).
EntryRefusal set_device(ClusterState& state, const FenceDeviceSet& set);
/// Not while a plan names it.
EntryRefusal drop_device(ClusterState& state, const FenceDeviceDropped& dropped);
/// Also of a condemned member: a plan that leads nowhere is mended on the bad day. An attempt that
/// has begun goes on as it was.
EntryRefusal set_plan(ClusterState& state, const FencePlanSet& set);
EntryRefusal set_storm_guard(ClusterState& state, const StormGuardSet& set);
/// A member that has gone runs no device, and has no plug.
void forget_in_devices(ClusterState& state, MemberId gone);

/// Accepted for the member's present boot, and for a power device of its plan that is unchanged.
/// A new boot, a change of the device and a plan without it each void an "on".
EntryRefusal note_power(ClusterState& state, const PowerSeen& seen);
bool has_said_on(const AgreedMember& member, const std::string& device);

// ---- Attempts -----------------------------------------------------------------------------------

/// The fence whose age decides whether another may begin: the oldest of the last `limit`, without
/// that of this condemnation. nullptr: there have been fewer.
const RecentFence* limiting_fence(const ClusterState& state, std::uint64_t condemnation);

/// Has the guard against storms let an attempt of this condemnation pass, and counted it?
bool is_counted(const ClusterState& state, const Condemnation& condemnation);

/// Were as many others switched off lately as the guard allows? `age` is that of limiting_fence().
/// Entries of level 0 carry none, and are judged by the clock of day.
bool is_storm_active(const ClusterState& state, std::uint64_t condemnation,
                     std::int64_t wall_seconds, std::optional<Duration> age);

/// In an armed cluster, of a condemnation that nothing holds and nothing has proven, as the next
/// attempt, by members that may. A person's wish needs no armed cluster, and is no part of a storm.
EntryRefusal begin_fence(ClusterState& state, const FenceBegun& begun);

/// Notes the orders of the attempt that have no answer: their devices may still be at work.
void abandon_orders(const ClusterState& state, Condemnation& condemnation);
/// A new boot ends the member's condemnation, but not the orders that devices still hold.
void keep_open_orders(const ClusterState& state, AgreedMember& member);
/// The last thing that its level asks for makes it a receipt. Where that is a storage cut it is one
/// only if every VM that the node owns lies on what was cut; else these VMs alone are free, and the
/// other levels go on.
EntryRefusal answer_fence(ClusterState& state, const FenceResultRecorded& answered);
/// Its lease and its watchdog have run out: a proof by itself where the plan says so, and the part
/// of a level where that asks for more. False: neither is so.
bool note_elapsed(const ClusterState& state, const AgreedMember& member,
                  Condemnation& condemnation);

}  // namespace inquest
