#include "heartbeat/config/fence_detour.hpp"

#include "heartbeat/config/fence_changes.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/settings/fence_problems.hpp"

#include <algorithm>
#include <utility>

namespace inquest::config {
namespace {

using FenceSteps = std::vector<Wanted::Change>;

auto fence_errors(const ClusterState& state) {
    return std::ranges::count(fence_problems(configuration(state)), Problem::Severity::error,
                              &Problem::severity);
}

bool is_each_step_valid(ClusterState state, const FenceSteps& steps) {
    const auto errors_before = fence_errors(state);
    for (const Wanted::Change& step : steps) {
        EntryRefusal refusal = EntryRefusal::none;
        if (const auto* device = std::get_if<FenceDeviceSet>(&step))
            refusal = set_device(state, *device);
        if (const auto* plan = std::get_if<FencePlanSet>(&step)) refusal = set_plan(state, *plan);
        if (refusal != EntryRefusal::none || fence_errors(state) > errors_before) return false;
    }
    return true;
}

/// Each plan that changes, with only those of its levels that stay as they are.
std::vector<FencePlanSet> reduced_plans(const ClusterState& state, const ClusterConfig& wanted) {
    const auto changes = [&](const FenceMethod& part) {
        const FenceDevice* device = state.device(part.device);
        return device != nullptr && std::ranges::count(wanted.devices, *device) == 0;
    };
    std::vector<FencePlanSet> plans;
    for (const MemberConfig& member : wanted.members) {
        const AgreedMember* agreed = state.member(std::string_view(member.name));
        if (agreed == nullptr) continue;
        FenceTopology plan = agreed->fence;
        std::erase_if(plan.levels, [&](const FenceLevel& level) {
            return std::ranges::any_of(level, changes) ||
                   std::ranges::count(member.fence.levels, level) == 0;
        });
        if (plan != agreed->fence) plans.push_back({agreed->id, plan});
    }
    return plans;
}

FenceSteps steps_by_way_of(ClusterState state, const std::vector<FencePlanSet>& detours,
                           const ClusterConfig& wanted) {
    for (const FencePlanSet& detour : detours) state.member(detour.member)->fence = detour.plan;
    FenceSteps steps(detours.begin(), detours.end());
    for (Wanted::Change& change : fence_changes(state, wanted)) steps.push_back(std::move(change));
    return steps;
}

}  // namespace

std::vector<Wanted::Change> fence_steps(const ClusterState& state, const ClusterConfig& wanted) {
    const auto works = [&](const std::vector<FencePlanSet>& tried) {
        return is_each_step_valid(state, steps_by_way_of(state, tried, wanted));
    };
    std::vector<FencePlanSet> detours = reduced_plans(state, wanted);
    if (detours.empty() || works({})) return fence_changes(state, wanted);
    // As few nodes as possible lose a level.
    for (const FencePlanSet& spared : reduced_plans(state, wanted)) {
        std::vector<FencePlanSet> fewer = detours;
        std::erase_if(fewer, [&](const FencePlanSet& one) { return one.member == spared.member; });
        if (works(fewer)) detours = fewer;
    }
    return works(detours) ? steps_by_way_of(state, detours, wanted) : fence_changes(state, wanted);
}

}  // namespace inquest::config
