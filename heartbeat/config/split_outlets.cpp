#include "heartbeat/config/split_outlets.hpp"

#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

namespace inquest::config {
namespace {

struct LevelPower {
    std::set<std::string> outlets;
    bool is_safe_anyway = false;  ///< it also waits for the watchdog, or switches the whole machine
};

LevelPower power_of(const ClusterConfig& cluster, MemberId node, const FenceLevel& level) {
    LevelPower power{.is_safe_anyway = has_self_fencing(level)};
    for (const FenceMethod& part : level) {
        const FenceDevice* device = find_in(
            cluster.devices, [&](const FenceDevice& each) { return each.name == part.device; });
        if (device == nullptr || device->proves != FenceProof::power) continue;
        const auto is_its_plug = [&](const FencePlug& plug) { return plug.member == node; };
        if (may_switch_outlets(device->agent) && find_in(device->plugs, is_its_plug) != nullptr)
            power.outlets.insert(device->name);
        else
            power.is_safe_anyway = true;
    }
    return power;
}

/// All outlets of the node if some level relies on only a part of them; else none.
std::set<std::string> outlets_if_split(const ClusterConfig& cluster, const MemberConfig& node) {
    std::vector<LevelPower> levels;
    std::set<std::string> all;
    for (const FenceLevel& level : node.fence.levels) {
        levels.push_back(power_of(cluster, node.id, level));
        all.insert(levels.back().outlets.begin(), levels.back().outlets.end());
    }
    const bool is_split = std::any_of(levels.begin(), levels.end(), [&](const LevelPower& level) {
        return !level.is_safe_anyway && !level.outlets.empty() && level.outlets != all;
    });
    return is_split ? all : std::set<std::string>();
}

}  // namespace

std::vector<Problem> split_outlets(const ClusterConfig& cluster) {
    std::vector<Problem> found;
    for (std::size_t place = 0; place < cluster.members.size(); ++place) {
        const MemberConfig& node = cluster.members[place];
        const std::set<std::string> outlets = outlets_if_split(cluster, node);
        if (outlets.empty() || node.fence.any_outlet_suffices) continue;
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

}  // namespace inquest::config
