#include "heartbeat/core/cluster/fence_planning.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <charconv>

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

/// True for the fence level that reports the node off, and for others with the same power devices.
bool reports_off(const ClusterState& state, const AgreedMember& target, const FenceContext& context,
                 std::size_t fence_level) {
    if (!context.fence_level_reporting_off) return false;
    const auto& levels = target.fence.levels;
    return std::ranges::is_permutation(
        power_devices(state, levels[fence_level]),
        power_devices(state, levels[*context.fence_level_reporting_off]));
}

/// Returns nullopt if the fence level has no device, or if no member can run one of its devices
/// now.
std::optional<FenceBegun> begin(const ClusterState& state, const AgreedMember& target,
                                const FenceContext& context, std::size_t fence_level) {
    if (is_futile(state, target, target.fence.levels[fence_level])) return std::nullopt;
    if (is_contradicted(target, target.fence.levels[fence_level])) return std::nullopt;
    FenceBegun begun{.member = target.id,
                     .condemnation = target.condemnation->index,
                     .number = next_attempt_number(*target.condemnation, state.level),
                     .fence_level = static_cast<std::uint8_t>(fence_level),
                     .reported_off = reports_off(state, target, context, fence_level)};
    for (const FenceMethod& part : target.fence.levels[fence_level]) {
        if (part.kind != Kind::device) continue;
        const FenceDevice* device = state.device(part.device);
        if (device == nullptr) return std::nullopt;
        begun.by.push_back(
            choose_executor(*device, target.id, context, target.condemnation->tries[fence_level]));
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
        if (is_held && !reports_off(state, target, context, fence_level)) continue;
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
        if (!awaits_device(task)) return false;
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

/// `inquest fence off` takes the levels in turn, so that no order outlasts the command.
bool levels_overlap(const Condemnation& condemnation) { return condemnation.requested_by.empty(); }

Duration age_of(const Condemnation& condemnation, const FenceAttempt& attempt,
                const FenceWaits& waits) {
    for (std::size_t position = 0; position < condemnation.earlier.size(); ++position) {
        if (condemnation.earlier[position].index == attempt.index)
            return waits.earlier_begun[position];
    }
    return waits.begun;
}

/// How long any attempt has been waiting for that device.
Duration awaited_for(const Condemnation& condemnation, const std::string& device,
                     const FenceWaits& waits) {
    Duration longest{};
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        for (const FenceTask& task : attempt->tasks) {
            if (awaits_device(task) && task.method.device == device)
                longest = std::max(longest, age_of(condemnation, *attempt, waits));
        }
    }
    return longest;
}

/// True if a device of the attempt is silent, and none is still in a wait that its options set.
bool is_silent(const ClusterState& state, const Condemnation& condemnation,
               const FenceAttempt& attempt, const FenceContext& context, const FenceWaits& waits) {
    bool has_silent_device = false;
    for (const FenceTask& task : attempt.tasks) {
        const FenceDevice* device = state.device(task.method.device);
        if (!awaits_device(task) || device == nullptr) continue;
        const Duration beyond =
            awaited_for(condemnation, device->name, waits) - configured_waits(*device);
        if (beyond < Duration::zero()) return false;
        has_silent_device = has_silent_device || beyond >= fence_silence_limit ||
                            std::ranges::count(context.silent_devices, device->name) > 0;
    }
    return has_silent_device;
}

/// The fence level after a silent one. It is worth a second device only while a VM waits.
std::optional<FenceBegun> overtake(const ClusterState& state, const AgreedMember& target,
                                   const FenceContext& context, const FenceWaits& waits) {
    const Condemnation& condemnation = *target.condemnation;
    const FenceAttempt& furthest = furthest_attempt(condemnation);
    if (!levels_overlap(condemnation) || !owns_any(state, target.id) ||
        !is_silent(state, condemnation, furthest, context, waits))
        return std::nullopt;
    for (auto next = begin_at(state, target, context, furthest.fence_level + std::size_t{1}); next;
         next = begin_at(state, target, context, next->fence_level + std::size_t{1})) {
        // The silent attempt may have passed a hold only because the node was reported off.
        if (next->reported_off || is_counted(state, condemnation) || !context.is_hold_due)
            return next;
    }
    return std::nullopt;
}

std::optional<FenceBegun> first_attempt(const ClusterState& state, const AgreedMember& target,
                                        const FenceContext& context, const FenceWaits& waits) {
    const Condemnation& condemnation = *target.condemnation;
    if (condemnation.cause == Cause::no_lease && waits.condemned < self_report_grace)
        return std::nullopt;
    // The delay prevents a fence race, so it does not apply to an administrator's request.
    if (waits.condemned < target.fence.delay && condemnation.requested_by.empty())
        return std::nullopt;
    if (awaits_crash_dump(target, waits.condemned) && !context.fence_level_reporting_off)
        return std::nullopt;
    return begin_at(state, target, context, context.fence_level_reporting_off.value_or(0));
}

/// The next attempt that does not start over from the first fence level.
std::optional<FenceBegun> next_in_round(const ClusterState& state, const AgreedMember& target,
                                        const FenceContext& context, const FenceWaits& waits) {
    const Condemnation& condemnation = *target.condemnation;
    const FenceAttempt& furthest = furthest_attempt(condemnation);
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        if (is_spent(*attempt, target) ||
            !is_stuck(state, *attempt, context.executors, age_of(condemnation, *attempt, waits)))
            continue;
        // Another member takes the fence level over. If none can, the next level follows.
        auto again = begin_at(state, target, context, attempt->fence_level);
        if (again && (attempt == &furthest || again->fence_level == attempt->fence_level))
            return again;
    }
    if (!is_spent(furthest, target)) return overtake(state, target, context, waits);
    return begin_at(state, target, context, furthest.fence_level + std::size_t{1});
}

/// True if no attempt can succeed any more, and the pause after a failure is over.
bool is_round_over(const ClusterState& state, const AgreedMember& target,
                   const FenceContext& context, const FenceWaits& waits) {
    const Condemnation& condemnation = *target.condemnation;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        if (!is_spent(*attempt, target) &&
            !is_stuck(state, *attempt, context.executors, age_of(condemnation, *attempt, waits)))
            return false;
    }
    return !is_spent(furthest_attempt(condemnation), target) ||
           waits.ended >= fence_pause(rounds_of(target));
}

/// A node that is heard is acquitted if its open orders fail, so no further one is given meanwhile.
bool may_yet_be_acquitted(const ClusterState& state, const Condemnation& condemnation,
                          const FenceContext& context, const FenceWaits& waits) {
    if (!levels_overlap(condemnation) || !context.is_target_heard) return false;
    const auto all = attempts_of(condemnation);
    return std::any_of(all.begin(), all.end(), [&](const FenceAttempt* attempt) {
        return awaits_device(*attempt) &&
               !is_stuck(state, *attempt, context.executors, age_of(condemnation, *attempt, waits));
    });
}

bool has_open_attempt_beside(const AgreedMember& target, std::size_t fence_level) {
    const auto all = attempts_of(*target.condemnation);
    return std::any_of(all.begin(), all.end(), [&](const FenceAttempt* attempt) {
        return attempt->fence_level != fence_level &&
               (awaits_device(*attempt) || !is_spent(*attempt, target));
    });
}

}  // namespace

PowerDevices power_devices(const ClusterState& state, const FenceLevel& fence_level) {
    PowerDevices all;
    for (const FenceMethod& part : fence_level) {
        const FenceDevice* device = state.device(part.device);
        if (device != nullptr && device->proves == FenceProof::power) all.push_back(device);
    }
    return all;
}

std::optional<Duration> awaited_timeout(const ClusterState& state, const FenceAttempt& attempt) {
    std::optional<Duration> longest;
    for (const FenceTask& task : attempt.tasks) {
        if (!awaits_device(task)) continue;
        const FenceDevice* device = state.device(task.method.device);
        const Duration timeout = device == nullptr ? fence_timeout_max : device->timeout;
        longest = std::max(longest.value_or(timeout), timeout);
    }
    return longest;
}

std::optional<OpenOrder> order_after_receipt(const ClusterState& state,
                                             const Condemnation& condemnation,
                                             const FenceAttempt& attempt) {
    const auto timeout = awaited_timeout(state, attempt);
    if (!timeout || !has_device_receipt(condemnation)) return std::nullopt;
    return OpenOrder{attempt.index, *timeout};
}

bool is_receipt_needed(const ClusterState& state, const AgreedMember& member) {
    const Condemnation& current = *member.condemnation;
    if (!current.requested_by.empty() || !current.fenced_storages.empty()) return true;
    // After a false fence the node may run second copies, although it owns nothing.
    if (!current.freed_vms.empty()) return true;
    return owns_any(state, member.id) || awaits_device(current);
}

bool awaits_crash_dump(const AgreedMember& member, Duration condemned_for) {
    return member.condemnation->cause == Cause::panic && condemned_for < member.fence.panic_delay;
}

bool may_run_device(const FenceDevice& device, MemberId member) {
    return device.run_by.empty() ||
           std::find(device.run_by.begin(), device.run_by.end(), member) != device.run_by.end();
}

Duration configured_waits(const FenceDevice& device) {
    Duration all{};
    for (const FenceOption& option : device.options) {
        if (option.name != "delay" && option.name != "power_wait") continue;
        std::uint16_t seconds = 0;
        const char* const end = option.value.data() + option.value.size();
        // An agent may read a form that this code does not, such as "15s" or "1.5".
        if (std::from_chars(option.value.data(), end, seconds).ptr != end) return device.timeout;
        all += std::chrono::seconds(seconds);
    }
    return all;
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
    if (!condemnation.attempt) return first_attempt(state, target, context, waits);
    if (may_yet_be_acquitted(state, condemnation, context, waits)) return std::nullopt;
    if (auto next = next_in_round(state, target, context, waits)) {
        next->keeps_others =
            levels_overlap(condemnation) && has_open_attempt_beside(target, next->fence_level);
        return next;
    }
    if (!is_round_over(state, target, context, waits)) return std::nullopt;
    return begin_at(state, target, context, 0);
}

}  // namespace inquest
