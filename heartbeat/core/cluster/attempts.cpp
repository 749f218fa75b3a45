#include "heartbeat/core/cluster/attempts.hpp"

#include <algorithm>

namespace inquest {
namespace {

template <typename Attempt, typename Owner>
FixedVector<Attempt*, fence_levels_max> all_of(Owner& condemnation) {
    FixedVector<Attempt*, fence_levels_max> all;
    for (Attempt& attempt : condemnation.earlier) all.push_back(&attempt);
    if (condemnation.attempt) all.push_back(&*condemnation.attempt);
    return all;
}

template <typename Attempt, typename Owner>
Attempt* find_by_index(Owner& condemnation, std::uint64_t index) {
    for (Attempt* attempt : all_of<Attempt>(condemnation)) {
        if (attempt->index == index) return attempt;
    }
    return nullptr;
}

}  // namespace

bool has_failed(const FenceAttempt& attempt) {
    return std::any_of(attempt.tasks.begin(), attempt.tasks.end(),
                       [](const FenceTask& task) { return task.result == FenceStatus::failed; });
}

bool is_complete(const FenceAttempt& attempt) {
    return std::all_of(attempt.tasks.begin(), attempt.tasks.end(),
                       [](const FenceTask& task) { return task.result == FenceStatus::done; });
}

bool awaits_device(const FenceTask& task) {
    return task.method.kind == FenceMethod::Kind::device && task.result == FenceStatus::awaited;
}

bool awaits_device(const FenceAttempt& attempt) {
    return std::any_of(attempt.tasks.begin(), attempt.tasks.end(),
                       [](const FenceTask& task) { return awaits_device(task); });
}

bool awaits_device(const Condemnation& condemnation) {
    const auto all = attempts_of(condemnation);
    return std::any_of(all.begin(), all.end(),
                       [](const FenceAttempt* attempt) { return awaits_device(*attempt); });
}

bool is_spent(const FenceAttempt& attempt, const AgreedMember& target) {
    if (attempt.check != PowerCheck::passed && is_complete(attempt)) return false;
    // Only self-fencing is left of the fence level, and the watchdog is missing or untrusted.
    const bool cannot_complete = !awaits_device(attempt) && !can_self_fence(target);
    return cannot_complete || has_failed(attempt) || is_complete(attempt);
}

bool switches_power(const FenceAttempt& attempt) {
    return std::any_of(attempt.tasks.begin(), attempt.tasks.end(), [](const FenceTask& task) {
        return task.method.kind == FenceMethod::Kind::device && task.proves == FenceProof::power;
    });
}

FixedVector<const FenceAttempt*, fence_levels_max> attempts_of(const Condemnation& condemnation) {
    return all_of<const FenceAttempt>(condemnation);
}

FixedVector<FenceAttempt*, fence_levels_max> attempts_of(Condemnation& condemnation) {
    return all_of<FenceAttempt>(condemnation);
}

const FenceAttempt* find_attempt(const Condemnation& condemnation, std::uint64_t index) {
    return find_by_index<const FenceAttempt>(condemnation, index);
}

FenceAttempt* find_attempt(Condemnation& condemnation, std::uint64_t index) {
    return find_by_index<FenceAttempt>(condemnation, index);
}

const FenceTask* find_task(const ClusterState& state, const FenceResultRecorded& result) {
    const AgreedMember* member = state.member(result.member);
    if (member == nullptr || !member->condemnation) return nullptr;
    const FenceAttempt* attempt = find_attempt(*member->condemnation, result.attempt);
    const bool has_it = attempt != nullptr && result.task < attempt->tasks.size();
    return has_it ? &attempt->tasks[result.task] : nullptr;
}

const FenceAttempt& furthest_attempt(const Condemnation& condemnation) {
    const FenceAttempt* furthest = &*condemnation.attempt;
    for (const FenceAttempt& attempt : condemnation.earlier) {
        if (attempt.fence_level > furthest->fence_level) furthest = &attempt;
    }
    return *furthest;
}

std::uint16_t next_attempt_number(const Condemnation& condemnation, Level level) {
    // A low number would count as a first attempt, and shorten the pause between rounds.
    constexpr std::uint16_t after_wrap = 0x8000;
    const auto next = static_cast<std::uint16_t>(condemnation.attempts + 1);
    return next == 0 && level >= 3 ? after_wrap : next;
}

bool has_device_receipt(const Condemnation& condemnation) {
    return condemnation.receipt == Receipt::power_off ||
           condemnation.receipt == Receipt::storage_cut;
}

const FenceAttempt* confirming_attempt(const Condemnation& condemnation) {
    if (!has_device_receipt(condemnation)) return nullptr;
    const bool is_off = condemnation.receipt == Receipt::power_off;
    const FenceAttempt* newest = nullptr;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        const bool gives_off = switches_power(*attempt) && attempt->check == PowerCheck::passed;
        if (is_complete(*attempt) && attempt->check != PowerCheck::due && gives_off == is_off)
            newest = attempt;
    }
    return newest;
}

}  // namespace inquest
