// The rules for what the cluster does by itself about a living host: automatic moves with their
// budget, and the fencing of a host whose storage hangs. placement/recovery.hpp plans both.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <chrono>
#include <cstdint>

namespace inquest {

/// A VM makes at most automatic_moves_max moves of one cause in this time.
inline constexpr Duration move_budget_window = std::chrono::hours(1);
/// From a move that has left the VM where it was to the next one of that cause.
inline constexpr Duration failed_move_pause = std::chrono::seconds(30);

enum class MoveBudget : std::uint8_t { available, pausing, spent };

MoveBudget move_budget(const GuardedVm& vm, MoveCause cause, std::int64_t wall_seconds);
/// The same, but from cluster level 4 on a VM may leave lost storage any number of times. It serves
/// nobody where it is.
MoveBudget move_budget(const ClusterState& state, const GuardedVm& vm, MoveCause cause,
                       std::int64_t wall_seconds);

/// True if two times of day are less than `window` apart. A clock may have stepped either way.
bool are_within(std::int64_t wall_seconds, std::int64_t other, Duration window);

EntryRefusal set_recovery_policy(ClusterState& state, const RecoveryPolicySet& entry);
EntryRefusal order_move(ClusterState& state, const VmMoveOrdered& entry);

/// The condemnation of a member for its lost storage, which needs no testimony. Below cluster level
/// 4 it names the member as its user, so that the rules of `inquest fence off` apply.
Condemned lost_storage_condemnation(const ClusterState& state, const AgreedMember& member,
                                    std::int64_t wall_seconds);
EntryRefusal check_lost_storage(const ClusterState& state, const Condemned& entry);

/// True if earlier condemnations for lost storage lie within `fence.window`, and reach the limit.
/// From level 4 on ordinary fences add to that count, but they alone never hold this fence.
bool are_storage_fences_limited(const ClusterState& state, const AgreedMember& member,
                                std::int64_t wall_seconds);

}  // namespace inquest
