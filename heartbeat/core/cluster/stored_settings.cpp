#include "heartbeat/core/cluster/stored_settings.hpp"

#include "heartbeat/core/settings/false_offs.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <utility>

namespace inquest {
namespace {

/// Returns the names of the members whose plans change.
std::vector<std::string> join_outlets(ClusterState& state) {
    std::vector<std::string> names;
    for (AgreedMember& member : state.members) {
        FenceTopology plan = with_joined_outlets(member.fence, member.id, state.devices);
        if (plan != member.fence) names.push_back(member.name);
        member.fence = std::move(plan);
    }
    return names;
}

/// Returns the names of the devices that change.
std::vector<std::string> drop_missing_as_off(ClusterState& state) {
    std::vector<std::string> names;
    for (FenceDevice& device : state.devices) {
        if (std::erase_if(device.options, is_missing_as_off) > 0) names.push_back(device.name);
    }
    return names;
}

/// Returns the settings that change. The values belong to level 5, whatever later defaults are.
std::vector<std::string> turn_recovery_on(ClusterState& state) {
    RecoveryPolicy policy = state.recovery.value_or(RecoveryPolicy{});
    std::vector<std::string> settings;
    if (policy.on_storage_loss == OnStorageLoss::report) {
        policy.on_storage_loss = OnStorageLoss::recover;
        settings.emplace_back("on_storage_loss = recover");
    }
    if (policy.on_network_loss == OnNetworkLoss::report) {
        policy.on_network_loss = OnNetworkLoss::recover;
        settings.emplace_back("on_network_loss = recover");
    }
    if (!state.recovery || policy.storage_timeout == std::chrono::seconds(20)) {
        policy.storage_timeout = std::chrono::seconds(60);
        settings.emplace_back("storage_timeout = 60s");
    }
    if (!std::exchange(policy.power_on, true)) settings.emplace_back("power_on = true");
    state.recovery = std::move(policy);
    return settings;
}

/// Spares timings that an administrator has chosen for a fast failover. An open watchdog keeps its
/// timeout and its committed promise, so only a node's next boot follows.
bool lengthen_watchdog(ClusterState& state) {
    Timing& timing = state.timing;
    if (timing.watchdog != 10s || timing.condemn_after < 10s || timing.lease < 30s) return false;
    timing.watchdog = 23s;
    state.timing_index = state.index;
    return true;
}

}  // namespace

std::vector<std::string> renew_settings(ClusterState& state, Level level) {
    std::vector<std::string> changes;
    if (state.level >= 5 || level < 5) return changes;
    if (const auto nodes = join_outlets(state); !nodes.empty())
        changes.push_back("a power-off of " + listing(nodes) + " needs all outlets");
    if (const auto devices = drop_missing_as_off(state); !devices.empty())
        changes.push_back("missing_as_off is removed from " + listing(devices));
    // A new cluster rises from level 0, and its next entry sets the policy.
    if (state.level == 0) return changes;
    if (const auto keys = turn_recovery_on(state); !keys.empty())
        changes.push_back("[recovery] takes the new defaults " + listing(keys));
    if (lengthen_watchdog(state))
        changes.emplace_back(
            "[timing] takes the new default watchdog = 23s, which a node uses from its next boot");
    return changes;
}

}  // namespace inquest
