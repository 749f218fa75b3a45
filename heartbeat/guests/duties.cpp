#include "heartbeat/guests/duties.hpp"

#include "heartbeat/core/cluster/unguard_rules.hpp"

#include <algorithm>

namespace inquest::guests {
namespace {

/// Owned by a boot of this machine under the kernel that runs now: its guest may be here.
bool is_this_kernels(const VmOwner& owner, const ThisBoot& here) {
    return owner.member == here.self && owner.boot_tag == here.boot_tag;
}

/// A person wants it to go on at that member.
bool is_wanted_at(const GuardedVm& vm, MemberId member) {
    return vm.at != nobody && vm.at == member && shall_run_at(vm, member);
}

/// Where its memory goes; empty: the member has no address on a network.
std::string address_of(const ClusterState& state, MemberId id) {
    const AgreedMember* member = state.member(id);
    if (member == nullptr) return "";
    for (const PathAddress& one : member->addresses) {
        if (is_ip(state.paths[one.path.value].kind)) return one.address;
    }
    return "";
}

/// Does every level of its owner's plan switch the power? A node that is only cut off from its
/// storage lives on beside whoever has its VMs by then.
bool is_proven_by_power(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    return owner != nullptr && is_confirmed_by_power(state, owner->fence);
}

/// A storage cut has freed the VM from this boot, where it may still execute.
bool is_lost_to_cut(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here) {
    const AgreedMember* self = state.member(here.self);
    return vm.owner && is_this_kernels(*vm.owner, here) && self != nullptr && self->condemnation &&
           lies_on(self->condemnation->cut, vm);
}

/// The definitions of a Duty share the room of the largest. The rest follow as those are done.
std::vector<wire::HandBack> hand_backs(const ClusterState& state, MemberId self) {
    std::vector<wire::HandBack> all;
    std::size_t room = definition_bytes_max;
    for (const UnguardedVm& vm : state.vms.unguarded) {
        if (all.size() >= wire::hand_backs_max) break;
        if (!is_pending(vm, self)) continue;
        const std::string_view definition = vm.keeper == self ? vm.definition.text() : "";
        if (definition.size() > room) continue;
        room -= definition.size();
        const AgreedMember* keeper = state.member(vm.keeper);
        all.push_back({vm.uuid, vm.index, vm.name, keeper == nullptr ? "" : keeper->name,
                       std::string(definition)});
    }
    return all;
}

}  // namespace

const GuardedVm* owned_here(const GuardedVms& vms, const VmUuid& uuid, std::uint64_t epoch,
                            const ThisBoot& here) {
    const GuardedVm* vm = vms.vm(uuid);
    const bool stands =
        vm != nullptr && vm->owner && vm->epoch == epoch && is_this_kernels(*vm->owner, here);
    return stands ? vm : nullptr;
}

std::uint64_t DefinitionDigests::of(const GuardedVm& vm) {
    if (known_.size() > guarded_vms_max) known_.clear();
    Known& known = known_[vm.uuid];
    const VmDefinition& definition = vm.settings.definition;
    if (known.digest == 0 || known.definition != definition || known.probes != vm.settings.probes)
        known = {definition, vm.settings.probes,
                 wire::definition_digest(definition.text(), vm.settings.probes)};
    return known.digest;
}

wire::VmPart part_of(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here) {
    using Part = wire::VmPart;
    if (!is_owned(state, vm))
        return is_lost_to_cut(state, vm, here) ? Part::foreign : Part::unowned;
    if (!is_this_kernels(*vm.owner, here))
        return is_wanted_at(vm, here.self) ? Part::arrive : Part::foreign;
    if (vm.owner->incarnation != here.incarnation) return Part::stop;
    if (shall_run_at(vm, here.self)) return Part::run;
    if (!is_wanted_at(vm, vm.at)) return Part::stop;
    // No other node may own a VM that has drifted.
    return vm.drift.what == VmDrift::What::none ? Part::leave : Part::run;
}

wire::WhenIsolated when_isolated(const ClusterState& state, const GuardedVm& vm) {
    switch (vm.settings.on_isolation) {
        // A plan that changes while this node is cut off may make its own reset a proof, and this
        // node would not know: only who was told so in writing goes on without a lease.
        case OnIsolation::automatic:
        case OnIsolation::stop: break;
        case OnIsolation::pause: return wire::WhenIsolated::pause;
        case OnIsolation::keep_running:
            if (is_proven_by_power(state, vm)) return wire::WhenIsolated::keep_running;
            break;
    }
    return wire::WhenIsolated::stop;
}

wire::Duty duty_of(const ClusterState& state, const ThisBoot& here, DefinitionDigests& digests) {
    const AgreedMember* self = state.member(here.self);
    wire::Duty duty{.member = here.self,
                    .node = self == nullptr ? "" : self->name,
                    .incarnation = here.incarnation,
                    .condemned = self != nullptr && self->condemnation &&
                                 self->condemnation->incarnation == here.incarnation,
                    .follows = state.level >= 1,
                    .disks_max = static_cast<std::uint16_t>(limits_at(state.level).disks_of_vm),
                    .hand_backs = hand_backs(state, here.self)};
    for (const GuardedVm& vm : state.vms.list) {
        const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr;
        const wire::VmPart part = part_of(state, vm, here);
        const bool leaves = part == wire::VmPart::leave;
        duty.vms.push_back(
            {.uuid = vm.uuid,
             .name = vm.name,
             .owner = owner == nullptr ? "" : owner->name,
             .epoch = vm.epoch,
             .part = part,
             .when_isolated = when_isolated(state, vm),
             .domain = digests.of(vm),
             .to = leaves ? address_of(state, vm.at) : "",
             .since = owner == nullptr ? 0 : vm.owner->index,
             .drift = vm.drift.member == here.self ? vm.drift.what : VmDrift::What::none,
             .disks = vm.settings.disks,
             .shutdown_timeout = vm.settings.shutdown_timeout});
        if (const AgreedMember* to = leaves ? state.member(vm.at) : nullptr)
            duty.vms.back().to_node = to->name;
    }
    for (const AgreedMember& member : state.members) {
        const Receipt receipt = member.condemnation ? member.condemnation->receipt : Receipt::none;
        if (receipt == Receipt::power_off || receipt == Receipt::operators_word ||
            receipt == Receipt::self_fence_elapsed)
            duty.off.push_back(member.name);
    }
    return duty;
}

HypervisorSeen hypervisor_seen(const std::optional<wire::Presence>& presence, bool leased) {
    if (!presence) return {};
    HypervisorSeen seen{.ready = leased && presence->trouble.empty(),
                        .memory_free_mib = presence->memory_free_mib,
                        .vcpus = presence->vcpus,
                        .running = {}};
    for (const wire::VmSeen& vm : presence->vms) {
        if (wire::may_run(vm.state)) seen.running.push_back(vm.uuid);
    }
    if (!presence->shuts_down) return seen;
    // It takes only a guest that has migrated in already, and shuts that one down in order.
    seen.memory_free_mib = 0;
    seen.ready = seen.ready && std::any_of(presence->vms.begin(), presence->vms.end(),
                                           [](const wire::VmSeen& vm) { return vm.epoch == 0; });
    return seen;
}

bool all_outlive_lease(const ClusterState& state, const wire::Presence& presence,
                       const ThisBoot& here) {
    if (presence.guests != RunningVms::some || presence.vms.size() >= guarded_vms_max) return false;
    // Of guests that are not named nothing is known.
    const bool names_any = std::any_of(presence.vms.begin(), presence.vms.end(),
                                       [](const auto& seen) { return wire::may_run(seen.state); });
    return names_any &&
           std::all_of(presence.vms.begin(), presence.vms.end(), [&](const auto& seen) {
               if (!wire::may_run(seen.state)) return true;
               const GuardedVm* vm = owned_here(state.vms, seen.uuid, seen.epoch, here);
               return vm != nullptr &&
                      when_isolated(state, *vm) == wire::WhenIsolated::keep_running;
           });
}

std::optional<VmReleased> release_of(const GuardedVms& vms, const wire::VmSeen& seen,
                                     const ThisBoot& here) {
    if (seen.state != wire::VmState::gone) return std::nullopt;
    const GuardedVm* vm = owned_here(vms, seen.uuid, seen.epoch, here);
    if (vm == nullptr) return std::nullopt;
    return VmReleased{vm->uuid, vm->owner->member, vm->owner->incarnation, vm->epoch};
}

std::optional<VmFailed> failure_of(const GuardedVms& vms, const wire::VmFailureSeen& failure,
                                   const ThisBoot& here) {
    const GuardedVm* vm = owned_here(vms, failure.uuid, failure.epoch, here);
    if (vm == nullptr) return std::nullopt;
    const auto is_it = [&](const VmFailure& noted) {
        constexpr auto unstarted = VmFailure::What::start_failed;
        return (noted.what == unstarted) == (failure.what == unstarted) &&
               noted.epoch == vm->epoch && noted.wall_seconds == failure.wall_seconds;
    };
    if (std::any_of(vm->failures.begin(), vm->failures.end(), is_it)) return std::nullopt;
    return VmFailed{vm->uuid,  vm->owner->member, vm->owner->incarnation,
                    vm->epoch, failure.what,      failure.wall_seconds};
}

}  // namespace inquest::guests
