#include "heartbeat/cli/setup/steps/lease_choice.hpp"

#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

namespace inquest::cli::setup {
namespace {

bool connects_all_hosts(const ClusterState& state, std::size_t path) {
    const auto is_on_it = [&](const PathAddress& one) { return one.path.value == path; };
    return std::ranges::all_of(state.members, [&](const AgreedMember& member) {
        return member.role == Role::witness || std::ranges::any_of(member.addresses, is_on_it);
    });
}

/// An unknown agent may talk to a BMC, unless its device serves several nodes.
bool outlasts_power_cut(const FenceDevice& device) {
    const AgentKind kind = kind_of_agent(device.agent);
    return device.proves == FenceProof::storage || kind == AgentKind::outlets ||
           (kind == AgentKind::unknown && device.plugs.size() > 1);
}

/// What a member's levels prove without its BMC, its watchdog or a person.
struct DeviceProofs {
    bool switches_off = false;
    std::vector<std::uint64_t> cut_storages{};  ///< ascending
};

DeviceProofs proofs_without_bmc(const ClusterState& state, const AgreedMember& member) {
    const auto works = [&](const FenceMethod& part) {
        const FenceDevice* device = state.device(part.device);
        return device != nullptr && outlasts_power_cut(*device) &&
               storage_fence_gap(state, *device, member.id).empty();
    };
    DeviceProofs proofs;
    for (const FenceLevel& level : member.fence.levels) {
        if (!std::ranges::all_of(level, works)) continue;
        for (const FenceMethod& part : level) {
            const FenceDevice& device = *state.device(part.device);
            if (device.proves == FenceProof::power) proofs.switches_off = true;
            for (const std::string& storage : device.covers)
                proofs.cut_storages.push_back(digest_of(storage));
        }
    }
    std::ranges::sort(proofs.cut_storages);
    return proofs;
}

}  // namespace

bool bears_short_lease(const std::optional<config::WatchdogConfig>& watchdog) {
    return !watchdog || device_timeout(short_lease_timing.watchdog, watchdog->reset_time) >
                            short_lease_timing.restart_grace;
}

bool has_independent_paths(const ClusterState& state) {
    // A bond is not independent of its own leg, and a disk may lie behind any switch.
    std::set<std::string> networks, switches;
    for (std::size_t index = 0; index < state.paths.size(); ++index) {
        const AgreedPath& path = state.paths[index];
        if (path.admin == Switched::off || path.kind == PathKind::disk ||
            !connects_all_hosts(state, index))
            continue;
        if (is_ip(path.kind)) networks.insert(path.fate);
        if (!may_span_switches(path.fate)) switches.insert(path.fate);
    }
    return networks.size() > 1 || switches.size() > 1;
}

LeaseChoice lease_for(const ClusterState& state, Duration usual) {
    if (!has_one_switch(state)) return {usual};
    LeaseChoice choice{switch_reboot_lease};
    for (const AgreedMember& member : state.members) {
        if (member.role == Role::witness) continue;
        const DeviceProofs proofs = proofs_without_bmc(state, member);
        if (proofs.switches_off) continue;
        if (proofs.cut_storages.empty())
            return {usual, "neither Ceph nor a power strip fences " + member.name + " by itself"};
        for (const GuardedVm& vm : state.vms.list) {
            if (is_allowed_on(vm, member.id) && !are_disks_fenced(proofs.cut_storages, vm))
                return {usual, "no storage cut frees " + vm.name};
        }
        choice.relies_on_cut = true;
    }
    return choice;
}

Timing with_boot_grace(Timing timing, const std::string& answer) {
    if (const auto grace = config::parse_duration(answer)) timing.boot_grace = *grace;
    timing.boot_grace = std::max(timing.boot_grace, timing.condemn_after);
    return timing;
}

bool was_ever_armed(const ClusterState& state) {
    // In a ledger of an old release, only the opened watchdogs show an earlier arming.
    return state.armed == Armed::yes || state.armed_index != 0 ||
           std::ranges::any_of(state.members, [](const AgreedMember& member) {
               return member.self_fencing.has_value();
           });
}

bool may_choose_lease(const ClusterState& state) {
    return !was_ever_armed(state) &&
           (has_timing(state, Timing::founding()) || has_timing(state, slow_timing));
}

}  // namespace inquest::cli::setup
