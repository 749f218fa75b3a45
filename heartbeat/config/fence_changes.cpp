#include "heartbeat/config/fence_changes.hpp"

#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::config {
namespace {

bool has(const std::vector<FenceDevice>& devices, const std::string& name) {
    return std::any_of(devices.begin(), devices.end(),
                       [&](const FenceDevice& device) { return device.name == name; });
}

const AgreedMember* member_called(const ClusterState& state, const std::string& name) {
    return state.member(std::string_view(name));
}

std::string plug_phrase(const FenceDevice& device, MemberId member) {
    const auto found = std::ranges::find(device.plugs, member, &FencePlug::member);
    return found == device.plugs.end() ? "no plug" : "plug " + found->plug;
}

std::vector<std::string> told(const ClusterState& state, const FenceDeviceSet& set) {
    const FenceDevice* before = state.device(set.device.name);
    if (before == nullptr)
        return {fmt::format("fence device {} ({}) is new", set.device.name, set.device.agent)};
    std::vector<std::string> all;
    for (const AgreedMember& member : state.members) {
        const std::string agreed = plug_phrase(*before, member.id);
        const std::string wanted = plug_phrase(set.device, member.id);
        if (wanted != agreed)
            all.push_back(fmt::format("fence device {} has {} for {} instead of {}",
                                      set.device.name, wanted, member.name, agreed));
    }
    FenceDevice replugged = *before;
    replugged.plugs = set.device.plugs;
    if (all.empty() || replugged != set.device)
        all.push_back(fmt::format("fence device {} ({}) has new settings", set.device.name,
                                  set.device.agent));
    return all;
}

std::vector<std::string> told(const ClusterState&, const FenceDeviceDropped& dropped) {
    return {fmt::format("fence device {} is removed", dropped.name)};
}

std::vector<std::string> told(const ClusterState& state, const FencePlanSet& set) {
    const AgreedMember* member = state.member(set.member);
    if (member == nullptr) return {};
    std::vector<std::string> all;
    const FenceTopology& before = member->fence;
    if (before.levels != set.plan.levels)
        all.push_back(fmt::format("{} is switched off by {} instead of {}", member->name,
                                  describe(set.plan), describe(before)));
    if (before.delay != set.plan.delay)
        all.push_back(fmt::format("{} is switched off {} after it is condemned instead of {}",
                                  member->name, duration_text(set.plan.delay),
                                  duration_text(before.delay)));
    if (before.panic_delay != set.plan.panic_delay)
        all.push_back(fmt::format("{} gets {} for a crash dump after a panic instead of {}",
                                  member->name, duration_text(set.plan.panic_delay),
                                  duration_text(before.panic_delay)));
    if (before.priority != set.plan.priority)
        all.push_back(
            fmt::format("{} has priority {} instead of {} when several are to be "
                        "switched off",
                        member->name, set.plan.priority, before.priority));
    if (before.fate != set.plan.fate)
        all.push_back(fmt::format("{} shares {} with others instead of {}", member->name,
                                  set.plan.fate.empty() ? "nothing" : set.plan.fate,
                                  before.fate.empty() ? "nothing" : before.fate));
    if (before.any_outlet_suffices != set.plan.any_outlet_suffices)
        all.push_back(
            fmt::format("each outlet of {} {} to cut all its power", member->name,
                        set.plan.any_outlet_suffices ? "is known" : "is no longer known"));
    return all;
}

std::vector<std::string> told(const ClusterState& state, const FenceRateLimitSet& set) {
    return {fmt::format("at most {} in {} are switched off instead of {} in {}", set.storm.limit,
                        duration_text(set.storm.window), state.storm.limit,
                        duration_text(state.storm.window))};
}

std::vector<std::string> told(const ClusterState&, const PathSet&) { return {}; }
std::vector<std::string> told(const ClusterState&, const TimingSet&) { return {}; }
std::vector<std::string> told(const ClusterState&, const OvercommitSet&) { return {}; }
std::vector<std::string> told(const ClusterState&, const RecoveryPolicySet&) { return {}; }

}  // namespace

std::vector<Wanted::Change> fence_changes(const ClusterState& state, const ClusterConfig& wanted) {
    std::vector<Wanted::Change> changes;
    if (wanted.storm != state.storm) changes.emplace_back(FenceRateLimitSet{wanted.storm});
    for (const FenceDevice& device : wanted.devices) {
        const FenceDevice* agreed = state.device(device.name);
        if (agreed == nullptr || *agreed != device) changes.emplace_back(FenceDeviceSet{device});
    }
    for (const MemberConfig& member : wanted.members) {
        const AgreedMember* agreed = member_called(state, member.name);
        if (agreed != nullptr && agreed->fence != member.fence)
            changes.emplace_back(FencePlanSet{agreed->id, member.fence});
    }
    for (const FenceDevice& device : state.devices) {
        if (!has(wanted.devices, device.name))
            changes.emplace_back(FenceDeviceDropped{device.name});
    }
    return changes;
}

std::vector<std::string> fence_effects(const ClusterState& state, const Wanted::Change& change) {
    return std::visit([&](const auto& one) { return told(state, one); }, change);
}

}  // namespace inquest::config
