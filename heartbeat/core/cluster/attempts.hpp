// The state of a condemnation's fence attempts.
//
// From cluster level 3 on, attempts at different fence levels run side by side, at most one for
// each level. An attempt counts only the results of its own tasks. So a device that another attempt
// has switched is asked again, and its status decides.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>

namespace inquest {

/// True if any task of the attempt has failed.
bool has_failed(const FenceAttempt& attempt);
/// True if every task is done. If that gave no receipt, the next fence level follows.
bool is_complete(const FenceAttempt& attempt);
/// True if the task's device has not answered yet.
bool awaits_device(const FenceTask& task);
bool awaits_device(const FenceAttempt& attempt);
bool awaits_device(const Condemnation& condemnation);
/// True if a task has failed and no device is still running.
inline bool has_ended_in_failure(const FenceAttempt& attempt) {
    return has_failed(attempt) && !awaits_device(attempt);
}
/// True if waiting for the attempt can bring no receipt.
bool is_spent(const FenceAttempt& attempt, const AgreedMember& target);
bool switches_power(const FenceAttempt& attempt);

/// Oldest first.
FixedVector<const FenceAttempt*, fence_levels_max> attempts_of(const Condemnation& condemnation);
FixedVector<FenceAttempt*, fence_levels_max> attempts_of(Condemnation& condemnation);
/// The attempt that began with that entry; nullptr if it has been replaced.
const FenceAttempt* find_attempt(const Condemnation& condemnation, std::uint64_t index);
FenceAttempt* find_attempt(Condemnation& condemnation, std::uint64_t index);
/// The task that the result is about; nullptr if the state does not have it.
const FenceTask* find_task(const ClusterState& state, const FenceResultRecorded& result);
/// The attempt at the highest fence level. Pre: there is an attempt.
const FenceAttempt& furthest_attempt(const Condemnation& condemnation);

/// From level 3 on, 32,768 follows 65,535, so that a device that is repaired after months is still
/// tried. Below, 0 follows, which no attempt can have.
std::uint16_t next_attempt_number(const Condemnation& condemnation, Level level);

/// True if fence devices have given the receipt. The orders of other attempts then run to their
/// end, and their results are recorded.
bool has_device_receipt(const Condemnation& condemnation);
/// The attempt that gave such a receipt; nullptr if there is none.
const FenceAttempt* confirming_attempt(const Condemnation& condemnation);

}  // namespace inquest
