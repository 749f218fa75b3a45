#include "heartbeat/core/cluster/vm_rules.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

bool ascend(const std::vector<MemberId>& members) {
    return std::adjacent_find(members.begin(), members.end(), std::greater_equal<>()) ==
           members.end();
}

bool are_in_order(const std::vector<AgreedDisk>& disks) {
    return std::adjacent_find(disks.begin(), disks.end(), [](const auto& a, const auto& b) {
               return a.disk >= b.disk;
           }) == disks.end();
}

bool well_formed(const VmSettings& settings) {
    const bool probes_fit =
        settings.probes.size() <= probe_addresses_max &&
        std::all_of(settings.probes.begin(), settings.probes.end(), [](const std::string& address) {
            return !address.empty() && address.size() <= address_bytes_max;
        });
    const bool nodes_fit = settings.allowed.size() <= members_max && ascend(settings.allowed);
    const bool limit_fits =
        settings.restarts.most < vm_failures_max && settings.restarts.window > Duration::zero();
    return settings.group.size() <= name_bytes_max && probes_fit && nodes_fit && limit_fits &&
           settings.definition.bytes() > 0 && settings.memory_mib > 0 && settings.vcpus > 0 &&
           are_in_order(settings.disks) && settings.shutdown_timeout >= Duration::zero() &&
           settings.shutdown_timeout <= shutdown_timeout_max && are_well_formed(settings.options);
}

// ---- Its disks ----------------------------------------------------------------------------------

/// True if another guarded VM writes to one of these disks, unless both mark it shareable.
bool is_written_by_another(const ClusterState& state, const VmUuid& uuid,
                           const std::vector<AgreedDisk>& disks) {
    const auto collides = [&](const AgreedDisk& other) {
        const auto own = std::lower_bound(disks.begin(), disks.end(), AgreedDisk{other.disk});
        return own != disks.end() && own->disk == other.disk &&
               !(other.shareable && own->shareable);
    };
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return vm.uuid != uuid &&
               std::any_of(vm.settings.disks.begin(), vm.settings.disks.end(), collides);
    });
}

bool are_too_many_disks(const ClusterState& state, const GuardedVm& changed) {
    std::size_t all = 0;
    for (const GuardedVm& vm : state.vms.list) all += vm.settings.disks.size();
    return changed.settings.disks.size() > limits_at(state.level).disks_of_vm ||
           all > all_disks_max;
}

// ---- Its definition -----------------------------------------------------------------------------

bool are_definitions_too_long(const ClusterState& state) {
    std::size_t bytes = 0;
    for (const GuardedVm& vm : state.vms.list) {
        bytes += vm.settings.definition.bytes();
        for (const VmOption& option : vm.settings.options)
            bytes += option.name.size() + option.value.size();
    }
    for (const UnguardedVm& vm : state.vms.unguarded) bytes += vm.definition.bytes();
    return bytes > limits_at(state.level).definition_bytes;
}

auto find_partial(std::vector<PartialDefinition>& all, const VmDefinition& whole) {
    return std::find_if(all.begin(), all.end(),
                        [&](const PartialDefinition& one) { return one.whole == whole; });
}

void consume(GuardedVms& vms, const VmDefinition& text) {
    std::erase_if(vms.partial, [&](const PartialDefinition& one) { return one.whole == text; });
}

/// Copies the disks and options from an ExtendedSettings text into the settings.
Refusal unpack(GuardedVms& vms, const VmDefinition& named, VmSettings& settings) {
    const VmDefinition text = known_text(vms, named);
    if (!text.has_definition()) return Refusal::no_definition;
    auto extended = parse_extended_settings(text.text());
    if (!extended) return Refusal::malformed;
    settings.disks = std::move(extended->disks);
    settings.options = std::move(extended->options);
    consume(vms, named);
    return Refusal::none;
}

// ---- Owners -------------------------------------------------------------------------------------

Refusal set_owner(ClusterState& state, GuardedVm& vm, MemberId id, Incarnation incarnation,
                  HasCopy has_copy = HasCopy::no) {
    if (!may_be_placed(state, vm)) return Refusal::not_armed;
    const Refusal refusal = check_owner(state, vm, id, has_copy);
    if (refusal != Refusal::none) return refusal;
    const AgreedMember* member = state.member(id);
    if (member->incarnation != incarnation) return Refusal::old_incarnation;
    if (vm.owner) vm.last_stop.clear();
    vm.owner = VmOwner{id, incarnation, member->boot_tag, state.index};
    ++vm.epoch;
    vm.is_released = false;
    vm.is_started_by_hand = false;
    vm.is_started_early = false;
    vm.is_placed_by_hand = vm.destination == id && vm.move.index != 0 &&
                           vm.move.cause == MoveCause::request && !vm.move.is_drain;
    vm.destination = no_member_id;
    vm.move = {};
    vm.failed_move.reset();
    if (vm.home == id) vm.home = no_member_id;
    return Refusal::none;
}

/// The node to which the VM returns after maintenance: the first one that it was drained from. A
/// move from a node that is not in maintenance mode is permanent.
MemberId home_of(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    if (owner == nullptr || owner->maintenance == Maintenance::off) return no_member_id;
    return vm.home == no_member_id ? owner->id : vm.home;
}

bool is_owner_condemned(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr;
    return owner != nullptr && owner->condemnation;
}

/// A VM without an owner may already run on a node. That node reports it, and becomes its owner.
Refusal adopt(ClusterState& state, GuardedVm& vm, const VmGuarded::Running& running) {
    const Refusal refusal = set_owner(state, vm, running.member, running.incarnation);
    if (refusal == Refusal::none) vm.target_role = TargetRole::running;
    vm.last_migration.reset();
    return refusal;
}

Refusal rename(const GuardedVms& vms, GuardedVm& vm, const std::string& name) {
    if (name.size() > vm_name_bytes_max) return Refusal::malformed;
    const GuardedVm* namesake = vms.vm(name);
    if (namesake != nullptr && namesake != &vm) return Refusal::vm_name_taken;
    vm.name = name;
    return Refusal::none;
}

/// Only the newest report of a kind that uses no restart is kept, so that such reports push no
/// failure out of the list.
void record(std::vector<VmFailure>& failures, VmFailure failure) {
    std::erase_if(failures, [&](const VmFailure& old) {
        const bool is_elsewhere = is_failed_start(old.what) && old.member != failure.member;
        return !old.uses_restart && old.what == failure.what && !is_elsewhere;
    });
    if (failures.size() >= vm_failures_max) {
        const auto spare = std::ranges::find(failures, false, &VmFailure::uses_restart);
        failures.erase(spare == failures.end() ? failures.begin() : spare);
    }
    failures.push_back(std::move(failure));
    if (failures.size() > vm_failure_reasons_kept)
        failures[failures.size() - vm_failure_reasons_kept - 1].why.clear();
}

/// A new wish for placement counts, wherever an earlier request has moved the VM.
void replace_settings(GuardedVm& vm, VmSettings settings) {
    const ServiceOptions before = service_options(vm.settings), now = service_options(settings);
    if (before.prefer != now.prefer || before.failback != now.failback)
        vm.is_placed_by_hand = false;
    vm.settings = std::move(settings);
}

Refusal set_options(ClusterState& state, const VmUuid& uuid, VmSettings settings) {
    GuardedVm* vm = state.vms.vm(uuid);
    if (vm == nullptr) return Refusal::no_vm;
    settings.memory_mib = vm->settings.memory_mib;
    settings.vcpus = vm->settings.vcpus;
    settings.definition = vm->settings.definition;
    settings.disks = vm->settings.disks;
    if (!well_formed(settings)) return Refusal::malformed;
    if (vm->settings == settings) return Refusal::already;
    if (vm->settings.on_isolation != settings.on_isolation && is_owned(state, *vm))
        return Refusal::owned;
    replace_settings(*vm, std::move(settings));
    return are_definitions_too_long(state) ? Refusal::no_room : Refusal::none;
}

}  // namespace

bool are_disks_fenced(const std::vector<std::uint64_t>& fenced_storages, const GuardedVm& vm) {
    // A VM that has drifted writes other disks than the agreed ones.
    if (vm.drift.what != VmDrift::What::none) return false;
    const std::vector<AgreedDisk>& disks = vm.settings.disks;
    return !disks.empty() && std::all_of(disks.begin(), disks.end(), [&](const AgreedDisk& disk) {
        return std::binary_search(fenced_storages.begin(), fenced_storages.end(), disk.storage);
    });
}

bool is_owner_fenced(const ClusterState& state, const GuardedVm& vm) {
    const VmOwner& owner = *vm.owner;
    const AgreedMember* member = state.member(owner.member);
    if (member == nullptr || member->boot_tag == 0) return false;
    if (member->incarnation > owner.incarnation && member->boot_tag != owner.boot_tag) return true;
    const bool is_condemned = member->incarnation == owner.incarnation && member->condemnation &&
                              member->condemnation->incarnation == owner.incarnation;
    if (!is_condemned) return false;
    return member->condemnation->receipt != Receipt::none ||
           are_disks_fenced(member->condemnation->fenced_storages, vm);
}

bool is_owned(const ClusterState& state, const GuardedVm& vm) {
    return vm.owner && !is_owner_fenced(state, vm);
}

bool owns_any(const ClusterState& state, MemberId member) {
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return vm.owner && vm.owner->member == member && is_owned(state, vm);
    });
}

bool is_exempt_from_fencing(const ClusterState& state, const AgreedMember& member) {
    if (member.maintenance == Maintenance::off) return false;
    return state.level < 3 || member.keeps_vms || !owns_any(state, member.id);
}

bool may_be_placed(const ClusterState& state, const GuardedVm& vm) {
    return state.armed == Armed::yes || vm.is_released;
}

void clear_fenced_ownerships(ClusterState& state, MemberId member) {
    for (GuardedVm& vm : state.vms.list) {
        const bool is_its = vm.owner && vm.owner->member == member;
        if (is_its && is_owner_fenced(state, vm)) vm.owner.reset();
    }
}

bool is_confirmed_by_devices(const FenceTopology& plan) {
    return !plan.levels.empty() &&
           std::all_of(plan.levels.begin(), plan.levels.end(), [](const auto& fence_level) {
               return !has_self_fencing(fence_level) && has_device(fence_level);
           });
}

bool is_confirmed_by_power(const ClusterState& state, const FenceTopology& plan) {
    const auto switches_power = [&](const FenceMethod& part) {
        const FenceDevice* device = state.device(part.device);
        return device != nullptr && device->proves == FenceProof::power;
    };
    return is_confirmed_by_devices(plan) &&
           std::all_of(plan.levels.begin(), plan.levels.end(), [&](const FenceLevel& fence_level) {
               return std::any_of(fence_level.begin(), fence_level.end(), switches_power);
           });
}

bool owns_one_that_keeps_running(const ClusterState& state, MemberId member) {
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return vm.settings.on_isolation == OnIsolation::keep_running && is_owned(state, vm) &&
               vm.owner->member == member;
    });
}

bool is_allowed_on(const GuardedVm& vm, MemberId member) {
    const std::vector<MemberId>& allowed = vm.settings.allowed;
    return allowed.empty() || std::binary_search(allowed.begin(), allowed.end(), member);
}

EntryRefusal check_owner(const ClusterState& state, const GuardedVm& vm, MemberId id,
                         HasCopy has_copy) {
    const AgreedMember* member = state.member(id);
    if (member == nullptr || member->join_state != AgreedMember::JoinState::joined)
        return Refusal::no_member;
    if (member->boot_tag == 0) return Refusal::old_incarnation;
    if (member->condemnation) return Refusal::condemned;
    if (member->pending_fence) return Refusal::being_fenced;
    const bool is_new_here = has_copy == HasCopy::no;
    if (is_new_here && member->maintenance == Maintenance::on) return Refusal::in_maintenance;
    if (member->role == Role::witness || (is_new_here && !is_allowed_on(vm, id)))
        return Refusal::not_allowed;
    // A boot opens no watchdog in a disarmed cluster.
    const bool is_excused = state.armed == Armed::no && member->enforcement != Enforcement::on;
    if (!member->self_fencing && !is_excused) return Refusal::no_self_fencing;
    if (vm.settings.on_isolation == OnIsolation::keep_running &&
        !is_confirmed_by_devices(member->fence))
        return Refusal::unconfirmed;
    const bool reaches_disks = vm.drift.what == VmDrift::What::none || vm.drift.member == id;
    return reaches_disks ? Refusal::none : Refusal::drifted;
}

/// A first part starts or restarts the transfer. The oldest unfinished one is evicted if needed.
EntryRefusal take_definition(ClusterState& state, const DefinitionPart& entry) {
    std::vector<PartialDefinition>& all = state.vms.partial;
    const std::size_t through = entry.offset + entry.text.size();
    if (entry.text.empty() || entry.text.size() > definition_part_bytes_max ||
        through > entry.whole.bytes())
        return Refusal::malformed;
    auto begun = find_partial(all, entry.whole);
    if (entry.offset == 0) {
        if (begun != all.end()) all.erase(begun);
        if (all.size() >= limits_at(state.level).partial_definitions) all.erase(all.begin());
        all.push_back({VmDefinition::named(entry.whole.digest(), entry.whole.bytes()), entry.text});
        return Refusal::none;
    }
    if (begun == all.end() || begun->text.size() < entry.offset) return Refusal::no_definition;
    if (begun->text.size() > entry.offset) return Refusal::already;
    begun->text += entry.text;
    return Refusal::none;
}

EntryRefusal guard(ClusterState& state, const VmGuarded& entry) {
    GuardedVms& vms = state.vms;
    VmSettings settings = entry.settings;
    if (const Refusal refusal =
            entry.extended ? unpack(vms, *entry.extended, settings) : Refusal::none;
        refusal != Refusal::none)
        return refusal;
    if (entry.keeps_definition) return set_options(state, entry.uuid, std::move(settings));
    const bool has_name = !entry.name.empty() && entry.name.size() <= vm_name_bytes_max;
    if (entry.uuid == VmUuid{} || !has_name || !well_formed(settings)) return Refusal::malformed;
    const GuardedVm* namesake = vms.vm(entry.name);
    if (namesake != nullptr && namesake->uuid != entry.uuid) return Refusal::vm_name_taken;
    settings.definition = known_text(vms, entry.settings.definition);
    if (!settings.definition.has_definition()) return Refusal::no_definition;
    if (is_written_by_another(state, entry.uuid, settings.disks)) return Refusal::disk_taken;
    GuardedVm* vm = vms.vm(entry.uuid);
    if (vm == nullptr) {
        if (vms.list.size() >= limits_at(state.level).vms) return Refusal::no_room;
        const auto position =
            std::find_if(vms.list.begin(), vms.list.end(),
                         [&](const GuardedVm& other) { return other.uuid > entry.uuid; });
        GuardedVm added;
        added.uuid = entry.uuid;
        added.name = entry.name;
        vm = &*vms.list.insert(position, std::move(added));
        std::erase_if(vms.unguarded,
                      [&](const UnguardedVm& old) { return old.uuid == entry.uuid; });
    }
    const bool is_renamed = std::exchange(vm->name, entry.name) != entry.name;
    if (is_renamed && state.level < 3) return Refusal::uuid_taken;
    const bool adopts = entry.running && !is_owned(state, *vm);
    if (vm->settings == settings && !adopts && !is_renamed) return Refusal::already;
    if (vm->settings.on_isolation != settings.on_isolation && is_owned(state, *vm))
        return Refusal::owned;
    if (vm->settings.disks != settings.disks && vm->settings.definition != settings.definition)
        vm->drift = {};
    replace_settings(*vm, std::move(settings));
    if (are_definitions_too_long(state)) return Refusal::no_room;
    if (are_too_many_disks(state, *vm)) return Refusal::too_many_disks;
    consume(vms, entry.settings.definition);
    return adopts ? adopt(state, *vm, *entry.running) : Refusal::none;
}

EntryRefusal set_target(ClusterState& state, const VmTargetSet& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (entry.from != no_member_id) {
        if (vm->target_role != TargetRole::running) return Refusal::target_stopped;
        if (!is_owned(state, *vm) || vm->owner->member != entry.from) return Refusal::not_owner;
    }
    if (entry.target_role == TargetRole::running && is_move_under_way(state, *vm))
        return change_move(*vm, entry);
    const bool had_drifted = vm->drift.what != VmDrift::What::none;
    // Without the drift mark, a storage fence could free a VM that still runs on other disks.
    if (entry.discard_drift && had_drifted && is_owner_condemned(state, *vm)) return Refusal::owned;
    if (entry.discard_drift) vm->drift = {};
    const bool is_there = is_owned(state, *vm) && vm->owner->member == entry.destination;
    if (entry.destination != no_member_id && !is_there) {
        if (entry.target_role != TargetRole::running) return Refusal::malformed;
        const Refusal refusal = check_owner(state, *vm, entry.destination);
        if (refusal != Refusal::none) return refusal;
    }
    const MemberId destination = is_there ? no_member_id : entry.destination;
    const bool is_retry = entry.target_role == TargetRole::running &&
                          (!vm->failures.empty() || (entry.discard_drift && had_drifted));
    const bool is_by_hand =
        state.level >= 3 && entry.target_role == TargetRole::running && !is_owned(state, *vm);
    // `vm move --restart` may follow a live move to the same node.
    const bool changes_method = state.level >= 3 && destination != no_member_id &&
                                vm->move.is_live_only != entry.is_live_only;
    const bool is_same =
        vm->target_role == entry.target_role && vm->destination == destination && !changes_method;
    if (is_same && !is_retry && vm->is_started_by_hand == is_by_hand) return Refusal::already;
    vm->is_started_by_hand = is_by_hand;
    vm->failed_move.reset();
    vm->move = state.level >= 3 && destination != no_member_id
                   ? VmMove{.index = state.index,
                            .is_live_only = entry.is_live_only,
                            .is_drain = entry.from != no_member_id}
                   : VmMove{};
    vm->target_role = entry.target_role;
    vm->destination = destination;
    vm->last_stop.clear();
    if (destination != no_member_id) vm->home = home_of(state, *vm);
    // A start request clears the failures, like Pacemaker's `crm_resource --cleanup`.
    if (entry.target_role == TargetRole::running) vm->failures.clear();
    return Refusal::none;
}

EntryRefusal assign_owner(ClusterState& state, const VmAssigned& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (is_owned(state, *vm)) return Refusal::owned;
    if (entry.epoch != vm->epoch + 1) return Refusal::old_epoch;
    if (vm->target_role != TargetRole::running) return Refusal::target_stopped;
    if (vm->last_migration &&
        (vm->last_migration->member != entry.member || vm->last_migration->epoch != vm->epoch))
        vm->last_migration.reset();
    const Refusal refusal = set_owner(state, *vm, entry.member, entry.incarnation,
                                      entry.has_copy ? HasCopy::yes : HasCopy::no);
    vm->is_started_early = entry.is_early;
    return refusal;
}

EntryRefusal release(ClusterState& state, const VmReleased& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (!is_from_owner(*vm, entry)) return Refusal::not_owner;
    if (entry.how.size() > last_stop_bytes_max) return Refusal::malformed;
    vm->owner.reset();
    vm->last_stop = entry.how;
    vm->is_released = state.level >= 3;
    vm->last_migration.reset();
    if (entry.migrated_to != no_member_id)
        vm->last_migration = {entry.migrated_to, entry.epoch, entry.is_paused};
    if (vm->move.is_cancelled) vm->destination = no_member_id;
    return Refusal::none;
}

EntryRefusal record_failure(ClusterState& state, const VmFailed& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (!is_from_owner(*vm, entry)) return Refusal::not_owner;
    if (entry.wall_seconds < 0 || entry.wall_seconds > wall_seconds_max) return Refusal::malformed;
    if (entry.why.size() > vm_failure_why_bytes_max) return Refusal::malformed;
    using What = VmFailure::What;
    const bool uses_restart = state.level < 3 || entry.what == What::start_failed ||
                              entry.what == What::crashed || entry.what == What::unhealthy;
    record(vm->failures,
           {entry.what, entry.member, entry.epoch, entry.wall_seconds, entry.why, uses_restart});
    const bool is_switched_off = entry.what == What::shut_down || entry.what == What::destroyed;
    if (entry.what == What::stopped ||
        (is_switched_off && on_shutdown(vm->settings) == OnShutdown::stay_off)) {
        vm->target_role = TargetRole::stopped;
        vm->destination = no_member_id;
    }
    return Refusal::none;
}

/// Accepted only for the current epoch. A condemned owner's report comes too late.
EntryRefusal redefine(ClusterState& state, const VmRedefined& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (!is_from_owner(*vm, entry)) return Refusal::not_owner;
    if (state.member(entry.member) == nullptr || state.member(entry.member)->condemnation)
        return Refusal::condemned;
    VmSettings settings = vm->settings;
    settings.memory_mib = entry.memory_mib;
    settings.vcpus = entry.vcpus;
    settings.disks = entry.disks;
    settings.definition = entry.definition;
    if (entry.extended) {
        const Refusal refusal = unpack(state.vms, *entry.extended, settings);
        if (refusal != Refusal::none) return refusal;
        settings.options = vm->settings.options;
    }
    if (!well_formed(settings)) return Refusal::malformed;
    settings.definition = known_text(state.vms, entry.definition);
    if (!settings.definition.has_definition()) return Refusal::no_definition;
    if (is_written_by_another(state, entry.uuid, settings.disks)) return Refusal::disk_taken;
    if (vm->settings == settings && vm->drift == VmDrift{} && entry.name.empty())
        return Refusal::already;
    if (const Refusal refusal =
            entry.name.empty() ? Refusal::none : rename(state.vms, *vm, entry.name);
        refusal != Refusal::none)
        return refusal;
    vm->settings = std::move(settings);
    vm->drift = {};
    if (are_definitions_too_long(state)) return Refusal::no_room;
    if (are_too_many_disks(state, *vm)) return Refusal::too_many_disks;
    consume(state.vms, entry.definition);
    return Refusal::none;
}

EntryRefusal record_drift(ClusterState& state, const VmDrifted& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (!is_from_owner(*vm, entry)) return Refusal::not_owner;
    if (entry.about.size() > drift_bytes_max) return Refusal::malformed;
    const bool has_drifted = entry.what != VmDrift::What::none;
    VmDrift drift = has_drifted ? VmDrift{entry.what, entry.member, entry.about} : VmDrift{};
    if (vm->drift == drift) return Refusal::already;
    vm->drift = std::move(drift);
    return Refusal::none;
}

}  // namespace inquest
