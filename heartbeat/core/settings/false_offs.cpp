#include "heartbeat/core/settings/false_offs.hpp"

#include "heartbeat/core/settings/fence_agents.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace inquest {
namespace {

using Outlets = std::set<std::string>;

struct LevelPower {
    Outlets outlets;
    bool is_safe_anyway = false;  ///< it also waits for the watchdog, or switches the whole machine

    bool misses_some_of(const Outlets& all) const {
        return !is_safe_anyway && !outlets.empty() && outlets != all;
    }
};

LevelPower power_of(const FenceLevel& level, MemberId node, std::span<const FenceDevice> devices) {
    LevelPower power{.outlets = {}, .is_safe_anyway = has_self_fencing(level)};
    for (const FenceMethod& part : level) {
        const auto device = std::ranges::find(devices, part.device, &FenceDevice::name);
        if (device == devices.end() || device->proves != FenceProof::power) continue;
        if (may_switch_outlets(device->agent) &&
            std::ranges::count(device->plugs, node, &FencePlug::member) > 0)
            power.outlets.insert(device->name);
        else
            power.is_safe_anyway = true;
    }
    return power;
}

/// All outlets of the node if some level relies on only a part of them; else none.
Outlets outlets_if_split(const FenceTopology& plan, MemberId node,
                         std::span<const FenceDevice> devices) {
    if (plan.any_outlet_suffices) return {};
    Outlets all;
    for (const FenceLevel& level : plan.levels) all.merge(power_of(level, node, devices).outlets);
    const bool is_split = std::ranges::any_of(plan.levels, [&](const FenceLevel& level) {
        return power_of(level, node, devices).misses_some_of(all);
    });
    return is_split ? all : Outlets();
}

}  // namespace

std::vector<Problem> false_offs(const ClusterConfig& cluster) {
    std::vector<Problem> found;
    for (std::size_t place = 0; place < cluster.devices.size(); ++place) {
        const FenceDevice& device = cluster.devices[place];
        const auto option = std::ranges::find_if(device.options, is_missing_as_off);
        if (option == device.options.end()) continue;
        found.push_back({Problem::Severity::warning,
                         fmt::format("fence.device.{}.options.{}", place + 1, option->name),
                         fmt::format("with {}, {} reports a misspelt plug as off, so the VMs of "
                                     "that node would run twice",
                                     option->name, device.name),
                         "remove the option"});
    }
    for (std::size_t place = 0; place < cluster.members.size(); ++place) {
        const MemberConfig& node = cluster.members[place];
        const Outlets outlets = outlets_if_split(node.fence, node.id, cluster.devices);
        if (outlets.empty()) continue;
        found.push_back(
            {Problem::Severity::warning, fmt::format("node.{}.fence.levels", place + 1),
             fmt::format("the outlets of {} ({}) stand in separate levels, so a host with two "
                         "power supplies would run on and its VMs would run twice",
                         node.name, fmt::join(outlets, ", ")),
             fmt::format("write them as one level, \"{}\"; if each outlet alone cuts all power, "
                         "set any_outlet_suffices = true under [node.fence]",
                         fmt::join(outlets, "+"))});
    }
    return found;
}

FenceTopology with_joined_outlets(FenceTopology plan, MemberId node,
                                  std::span<const FenceDevice> devices) {
    const Outlets all = outlets_if_split(plan, node, devices);
    if (all.empty()) return plan;
    for (FenceLevel& level : std::exchange(plan.levels, {})) {
        if (const LevelPower power = power_of(level, node, devices); power.misses_some_of(all)) {
            for (const std::string& outlet : all) {
                if (!power.outlets.contains(outlet)) level.push_back({.device = outlet});
            }
        }
        const bool is_repeated = std::ranges::any_of(plan.levels, [&](const FenceLevel& earlier) {
            return std::ranges::is_permutation(earlier, level);
        });
        if (!is_repeated && level.size() <= fence_parts_max) plan.levels.push_back(level);
    }
    // A plan without levels would rely on the watchdog.
    if (plan.levels.empty())
        plan.levels = {{{.kind = FenceMethod::Kind::operator_confirmed, .device = ""}}};
    return plan;
}

bool is_missing_as_off(const FenceOption& option) {
    std::string name = option.name;
    std::ranges::replace(name, '-', '_');
    return name.substr(std::min(name.find_first_not_of(' '), name.size())) == "missing_as_off";
}

}  // namespace inquest
