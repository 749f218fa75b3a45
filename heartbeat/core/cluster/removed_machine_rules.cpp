#include "heartbeat/core/cluster/removed_machine_rules.hpp"

#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/cut_off_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// A trusted watchdog enforces the lease whether or not a fence level names it.
std::optional<Duration> wait_until_stopped(const ClusterState& state, const AgreedMember& member) {
    if (may_keep_running_behind_cut(state, member) || !member.self_fencing ||
        member.self_fencing->watchdog.trusted == Trusted::no)
        return std::nullopt;
    return self_fence_wait(*member.self_fencing, state.timing.margin);
}

/// The first fence level whose devices have all said "on" about this boot.
std::vector<FenceDevice> known_power_devices(const ClusterState& state,
                                             const AgreedMember& member) {
    if (std::ranges::count(state.members, AgreedMember::JoinState::invited,
                           &AgreedMember::join_state) > 0)
        return {};
    for (const FenceLevel& level : member.fence.levels) {
        std::vector<FenceDevice> all;
        for (const FenceDevice* device : power_devices(state, level)) all.push_back(*device);
        const auto is_known = [&](const auto& one) { return has_reported_on(member, one.name); };
        if (is_confirmed_by_power(state, {.levels = {level}}) && std::ranges::all_of(all, is_known))
            return all;
    }
    return {};
}

bool uses_plug(const ClusterState& state, const AgreedMember& member, const FenceDevice& cut,
               std::string_view plug) {
    if (is_ip_address(plug) &&
        std::ranges::count(member.addresses, plug, &PathAddress::address) > 0)
        return true;
    return std::ranges::any_of(state.devices, [&](const FenceDevice& device) {
        const bool is_same = device.name == cut.name || is_ip_address(plug) ||
                             (device.agent == cut.agent && device.options == cut.options);
        return is_same && std::ranges::count(plug_words(device, member.id), plug) > 0;
    });
}

bool covers_any_disk(const std::vector<FenceDevice>& devices, const GuardedVm& vm) {
    return std::ranges::any_of(
        devices, [&](const FenceDevice& device) { return covers_disk_of(device, vm); });
}

EntryRefusal check_removed_off(const RemovedMachine& machine, const RemovedMachineOff& off) {
    if (off.receipt == Receipt::power_off)
        return machine.power.empty() ? EntryRefusal::no_fence_device : EntryRefusal::none;
    if (off.receipt == Receipt::operator_confirmed && name_fits(off.user))
        return EntryRefusal::none;
    if (off.receipt != Receipt::self_fence_elapsed) return EntryRefusal::malformed;
    if (!machine.self_fence_wait) return EntryRefusal::no_self_fencing;
    return off.waited < *machine.self_fence_wait ? EntryRefusal::too_soon : EntryRefusal::none;
}

}  // namespace

EntryRefusal keep_unproven_cut(ClusterState& state, const AgreedMember& member) {
    if (state.level < 4 || !is_only_cut_off(state, member) ||
        has_fenced_itself(*member.condemnation))
        return EntryRefusal::none;
    if (state.removed_machines.size() >= members_max) return EntryRefusal::no_room;
    const bool is_unique =
        std::ranges::count(state.members, member.hardware, &AgreedMember::hardware) == 1;
    state.removed_machines.push_back({.id = member.id,
                                      .name = member.name,
                                      .condemnation = member.condemnation->index,
                                      .hardware = is_unique ? member.hardware : HardwareId{},
                                      .boot_tag = member.boot_tag,
                                      .self_fence_wait = wait_until_stopped(state, member),
                                      .cuts = devices_that_cut(state, member),
                                      .power = known_power_devices(state, member)});
    return EntryRefusal::none;
}

/// The ledger may be old, so it tells neither which node runs a VM nor which has the slow watchdog.
void keep_excluded_leases(ClusterState& state, MemberId survivor) {
    if (state.level < 4 || state.vms.list.empty()) return;
    SelfFencing longest{.watchdog = {.reset_within = state.timing.watchdog},
                        .lease = state.timing.lease};
    for (const AgreedMember& member : state.members) {
        const SelfFencing own = member.self_fencing.value_or(SelfFencing{});
        longest.lease = std::max(longest.lease, own.lease);
        longest.watchdog.reset_within =
            std::max(longest.watchdog.reset_within, own.watchdog.reset_within);
    }
    for (const AgreedMember& member : state.members) {
        if (member.id == survivor || member.role == Role::witness ||
            state.removed_machines.size() >= members_max)
            continue;
        state.removed_machines.push_back(
            {.id = member.id,
             .name = member.name,
             .condemnation = state.index,
             .self_fence_wait = self_fence_wait(longest, state.timing.margin)});
    }
}

bool is_excluded_by_recovery(const ClusterState& state, const RemovedMachine& machine) {
    return std::ranges::count(state.recoveries, machine.condemnation, &Recovery::index) > 0;
}

std::optional<Duration> wait_after_recovery(const ClusterState& state) {
    for (const RemovedMachine& machine : state.removed_machines) {
        if (is_excluded_by_recovery(state, machine)) return machine.self_fence_wait;
    }
    return std::nullopt;
}

const RemovedMachine* predecessor_of(const ClusterState& state, const AgreedMember& member) {
    return find_in(state.removed_machines, [&](const RemovedMachine& machine) {
        for (const FenceDevice& cut : machine.cuts) {
            for (const std::string_view plug : plug_words(cut, machine.id)) {
                if (uses_plug(state, member, cut, plug)) return true;
            }
        }
        return machine.name == member.name && !is_excluded_by_recovery(state, machine);
    });
}

bool awaits_predecessor(const ClusterState& state, const AgreedMember& member,
                        const GuardedVm& vm) {
    const RemovedMachine* machine = predecessor_of(state, member);
    return machine != nullptr &&
           (covers_any_disk(machine->cuts, vm) || covers_any_disk(state.devices, vm));
}

EntryRefusal prove_removed_off(ClusterState& state, const RemovedMachineOff& off) {
    const auto machine = std::ranges::find(state.removed_machines, off.member, &RemovedMachine::id);
    if (machine == state.removed_machines.end()) return EntryRefusal::already;
    const EntryRefusal refusal = check_removed_off(*machine, off);
    if (refusal != EntryRefusal::none) return refusal;
    // A successor is still cut off, and needs a moment to report that.
    for (AgreedMember& member : state.members) {
        if (predecessor_of(state, member) == &*machine && !member.pending_fence)
            member.pending_fence = OpenOrder{state.index};
    }
    state.removed_machines.erase(machine);
    return EntryRefusal::none;
}

void forget_earlier_boots(ClusterState& state, const AgreedMember& booted) {
    std::erase_if(state.removed_machines, [&](const RemovedMachine& machine) {
        return machine.hardware != HardwareId{} && machine.hardware == booted.hardware &&
               machine.boot_tag != booted.boot_tag;
    });
}

}  // namespace inquest
