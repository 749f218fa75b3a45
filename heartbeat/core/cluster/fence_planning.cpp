#include "heartbeat/core/cluster/fence_planning.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

using Kind = FenceMethod::Kind;

/// 0: the member's last probe of the device succeeded. 1: there is none. 2: it failed.
int probe_rank(const FenceContext& context, MemberId by, MemberId target,
               const FenceDevice& device) {
    for (const DeviceProbe& probe : context.probes) {
        if (probe.by == by && probe.target == target && probe.device == device.name)
            return probe.ready ? 0 : 2;
    }
    return 1;
}

/// How often that fence level has been tried. Below cluster level 3 the state has only the total.
std::size_t tries_of(const ClusterState& state, const AgreedMember& target,
                     std::size_t fence_level) {
    if (state.level >= 3) return target.condemnation->tries[fence_level];
    return target.condemnation->attempts;
}

/// Each try of a fence level goes to the next member, since a device that fails from one place may
/// work from another. Members with a good probe come first.
MemberId choose_executor(const FenceDevice& device, MemberId target, const FenceContext& context,
                         std::size_t turn) {
    std::vector<MemberId> candidates;
    for (const int rank : {0, 1, 2}) {
        for (const MemberId executor : context.executors) {
            const bool may = executor != target && may_run_device(device, executor);
            if (may && probe_rank(context, executor, target, device) == rank)
                candidates.push_back(executor);
        }
    }
    return candidates.empty() ? no_member_id : candidates[turn % candidates.size()];
}

/// Only a power-off frees the VMs of a node that does not enforce its lease. Any other fence level
/// would harm them without freeing them, or never finish.
bool is_futile(const ClusterState& state, const AgreedMember& target,
               const FenceLevel& fence_level) {
    if (target.enforcement == Enforcement::on) return false;
    if (target.condemnation->requested_by.empty())
        return !is_confirmed_by_power(state, {.levels = {fence_level}});
    // An administrator gets any fence level that finishes, or that at least powers the node off.
    return has_self_fencing(fence_level) &&
           std::none_of(fence_level.begin(), fence_level.end(), [&](const FenceMethod& part) {
               const FenceDevice* device = state.device(part.device);
               return device != nullptr && device->proves == FenceProof::power;
           });
}

/// Returns nullopt if the fence level has no device, or if no member can run one of its devices
/// now.
std::optional<FenceBegun> begin(const ClusterState& state, const AgreedMember& target,
                                const FenceContext& context, std::size_t fence_level) {
    if (is_futile(state, target, target.fence.levels[fence_level])) return std::nullopt;
    FenceBegun begun{.member = target.id,
                     .condemnation = target.condemnation->index,
                     .number = static_cast<std::uint16_t>(target.condemnation->attempts + 1),
                     .fence_level = static_cast<std::uint8_t>(fence_level),
                     .reported_off = context.fence_level_reporting_off == fence_level};
    for (const FenceMethod& part : target.fence.levels[fence_level]) {
        if (part.kind != Kind::device) continue;
        const FenceDevice* device = state.device(part.device);
        if (device == nullptr) return std::nullopt;
        begun.by.push_back(
            choose_executor(*device, target.id, context, tries_of(state, target, fence_level)));
        if (begun.by.back() == no_member_id) return std::nullopt;
    }
    if (begun.by.empty()) return std::nullopt;
    return begun;
}

/// The first fence level from `first` on that can begin now. A hold allows only one that reports
/// off.
std::optional<FenceBegun> begin_at(const ClusterState& state, const AgreedMember& target,
                                   const FenceContext& context, std::size_t first) {
    const bool is_held = target.condemnation->hold != Hold::none;
    for (std::size_t fence_level = first; fence_level < target.fence.levels.size(); ++fence_level) {
        if (is_held && context.fence_level_reporting_off != fence_level) continue;
        if (auto begun = begin(state, target, context, fence_level)) return begun;
    }
    return std::nullopt;
}

/// How long a task may take. A device that is no longer configured gets the default timeout.
Duration task_timeout(const ClusterState& state, const FenceTask& task) {
    const FenceDevice* device = state.device(task.method.device);
    return (device == nullptr ? fence_timeout_default : device->timeout) + fence_answer_time;
}

bool is_stuck(const ClusterState& state, const FenceAttempt& attempt,
              const FenceExecutors& executors, Duration begun) {
    return std::any_of(attempt.tasks.begin(), attempt.tasks.end(), [&](const FenceTask& task) {
        if (task.method.kind != Kind::device || task.result != FenceStatus::awaited) return false;
        const bool is_available =
            std::find(executors.begin(), executors.end(), task.by) != executors.end();
        return !is_available || begun >= task_timeout(state, task);
    });
}

int rounds_of(const AgreedMember& target) {
    const auto active =
        std::count_if(target.fence.levels.begin(), target.fence.levels.end(),
                      [](const FenceLevel& fence_level) { return has_device(fence_level); });
    return active == 0 ? 1 : static_cast<int>(target.condemnation->attempts / active);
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

bool awaits_device(const FenceAttempt& attempt) {
    return std::any_of(attempt.tasks.begin(), attempt.tasks.end(), [](const FenceTask& task) {
        return task.method.kind == Kind::device && task.result == FenceStatus::awaited;
    });
}

bool is_receipt_needed(const ClusterState& state, const AgreedMember& member) {
    const Condemnation& current = *member.condemnation;
    // At cluster level 0, `inquest fence off` cannot fence a condemned node later.
    if (state.level < 1 || !current.requested_by.empty() || !current.fenced_storages.empty())
        return true;
    return owns_any(state, member.id) || (current.attempt && awaits_device(*current.attempt));
}

bool may_run_device(const FenceDevice& device, MemberId member) {
    return device.run_by.empty() ||
           std::find(device.run_by.begin(), device.run_by.end(), member) != device.run_by.end();
}

Duration fence_pause(int rounds) {
    Duration pause = fence_pause_first;
    for (int round = 1; round < rounds && pause < fence_pause_longest; ++round) pause *= 2;
    return std::min(pause, fence_pause_longest);
}

std::optional<FenceBegun> next_fence(const ClusterState& state, const AgreedMember& target,
                                     const FenceContext& context, const FenceWaits& waits) {
    if (!target.condemnation) return std::nullopt;
    const Condemnation& condemnation = *target.condemnation;
    if (condemnation.receipt != Receipt::none || !is_receipt_needed(state, target))
        return std::nullopt;
    if (!condemnation.attempt) {
        if (condemnation.cause == Cause::no_lease && waits.condemned < self_report_grace)
            return std::nullopt;
        // The delay prevents a fence race, so it does not apply to an administrator's request.
        const bool waits_longer = waits.condemned < target.fence.delay;
        if (waits_longer && condemnation.requested_by.empty()) return std::nullopt;
        return begin_at(state, target, context, context.fence_level_reporting_off.value_or(0));
    }
    const FenceAttempt& attempt = *condemnation.attempt;
    // Only self-fencing is left of the fence level, and it cannot count: the watchdog is missing or
    // untrusted.
    const bool cannot_complete = !awaits_device(attempt) && !can_self_fence(target);
    if (cannot_complete || has_failed(attempt) || is_complete(attempt)) {
        if (auto next = begin_at(state, target, context, attempt.fence_level + std::size_t{1}))
            return next;
        if (waits.ended < fence_pause(rounds_of(target))) return std::nullopt;
        return begin_at(state, target, context, 0);
    }
    if (!is_stuck(state, attempt, context.executors, waits.begun)) return std::nullopt;
    // Retry the same fence level. If no member can run it any more, start from the first.
    if (auto again = begin_at(state, target, context, attempt.fence_level)) return again;
    return begin_at(state, target, context, 0);
}

}  // namespace inquest
