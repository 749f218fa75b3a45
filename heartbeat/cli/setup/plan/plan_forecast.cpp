#include "heartbeat/cli/setup/plan/plan_forecast.hpp"

#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

bool will_have_feature(const Plan& plan, const PlannedNode& node, const std::string& key) {
    return node.facts.features.contains(key) &&
           std::ranges::any_of(options_of(plan), [&](const Option& option) {
               return option.key == key && option.is_on &&
                      std::ranges::count(option.left_out, node.name()) == 0;
           });
}

FenceDevice& find_or_add(ClusterState& state, FenceDevice device) {
    const auto found = std::ranges::find(state.devices, device.name, &FenceDevice::name);
    return found == state.devices.end() ? state.devices.emplace_back(std::move(device)) : *found;
}

void project_bmc(const Plan& plan, const PlannedNode& node, AgreedMember& member,
                 ClusterState& state) {
    const std::string name = bmc_name(member);
    // A host that has read its BMC's address in-band will read its identity too.
    if (member.bmc == BmcIdentity{} && !node.facts.bmc.empty())
        member.bmc = BmcIdentity(member.id.value);
    if (const FenceDevice* stored = power_device(plan, node);
        stored != nullptr && will_have_power_device(plan, node)) {
        member.reported_on.push_back(stored->name);
        return;
    }
    std::erase_if(state.devices, [&](const FenceDevice& one) { return one.name == name; });
    std::erase_if(member.fence.levels, [&](const FenceLevel& level) {
        return std::ranges::count(level, name, &FenceMethod::device) > 0;
    });
    if (!node.gets_bmc()) return;
    find_or_add(state, {.name = name, .agent = "fence_ipmilan", .options = {{"power_wait", "0"}}});
    member.reported_on = {name};
    std::vector<FenceLevel>& levels = member.fence.levels;
    if (!levels.empty() && levels.size() < fence_levels_max)
        levels.insert(levels.begin(), FenceLevel{{.device = name}});
}

void project_ceph(const PlannedNode& node, const AgreedMember& member, ClusterState& state) {
    if (has_ceph_plug(state, member.id)) return;
    FenceDevice& device = find_or_add(state, {.name = ceph_device,
                                              .agent = config::ceph_agent,
                                              .proves = FenceProof::storage,
                                              .options = {{"mon_host", ""}},
                                              .covers = {"rbd:vms"}});
    Names addresses;
    for (const PathAddress& one : member.addresses) {
        if (is_ip(state.paths[one.path.value].kind)) addresses.push_back(one.address);
    }
    device.plugs.push_back({member.id, join(addresses, ",")});
    for (FenceOption& option : device.options) {
        if (option.name == "mon_host" && node.facts.has_ceph_monitor)
            option.value += "," + device.plugs.back().plug;
    }
}

void project_watchdog(const Plan& plan, const PlannedNode& node, AgreedMember& member) {
    const Watchdog& chosen = node.watchdog;
    const Timing timing = timing_of(plan);
    const Duration longer = device_timeout(timing.watchdog, reset_time_default) -
                            device_timeout(Timing::founding().watchdog, reset_time_default);
    const bool counts = watchdog_counts(plan, node);
    member.enforcement = Enforcement::on;
    member.self_fencing = SelfFencing{
        {.kind = chosen.timeouts == 0 ? WatchdogKind::shared : WatchdogKind::hardware,
         .trusted = counts ? Trusted::yes : Trusted::no,
         .reset_within = std::chrono::seconds(chosen.reset_seconds) + chosen.timeouts * longer},
        timing.lease};
    if (chosen.name == "none") member.self_fencing.reset();
    std::vector<FenceLevel>& levels = member.fence.levels;
    if (counts && chosen.needs_trust && !can_self_fence(member) && levels.size() < fence_levels_max)
        levels.push_back({{.kind = FenceMethod::Kind::self_fencing}});
}

}  // namespace

forecast::Forecast planned_forecast(const Plan& plan) {
    ClusterState state = wired_state(plan);
    if (!state.founded()) state.level = supported_level;
    state.armed = Armed::yes;
    state.timing = timing_of(plan);
    const Duration corosync = std::chrono::milliseconds(plan.nodes.front().facts.corosync_wait_ms);
    forecast::Inputs inputs{.corosync_wait = {corosync, corosync}};
    for (const PlannedNode& node : plan.nodes) {
        const auto member = std::ranges::find(state.members, node.name(), &AgreedMember::name);
        if (member == state.members.end()) continue;
        member->maintenance = Maintenance::off;
        project_bmc(plan, node, *member, state);
        std::ranges::sort(member->reported_on);
        if (will_have_feature(plan, node, "ceph")) project_ceph(node, *member, state);
        member->fence.levels = recommended_levels(state, *member);
        project_watchdog(plan, node, *member);
        for (const std::string& device : node.facts.failed_devices) {
            if (!node.gets_bmc() || device != bmc_name(*member))
                inputs.probes.push_back(
                    {.by = member->id, .target = member->id, .device = device, .ready = false});
        }
        inputs.nodes.push_back(
            {.member = member->id,
             .announces_panic = will_have_feature(plan, node, "announce_panics") &&
                                panic_obstacle(plan, node).empty()});
    }
    return forecast::forecast_of(state, inputs);
}

}  // namespace inquest::cli::setup
