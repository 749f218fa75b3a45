#include "heartbeat/core/cluster/vm_settings_rules.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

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

bool is_in_order(const std::vector<DiskEvidence>& evidence) {
    return evidence.size() <= disk_evidence_max &&
           std::ranges::adjacent_find(evidence, std::greater_equal<>()) == evidence.end();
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
           are_in_order(settings.disks) && is_in_order(settings.evidence) &&
           settings.shutdown_timeout >= Duration::zero() &&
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
        bytes += vm.settings.evidence.size() * sizeof(DiskEvidence);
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

/// Copies an ExtendedSettings text into the settings.
Refusal unpack(ClusterState& state, const VmDefinition& named, VmSettings& settings) {
    const VmDefinition text = known_text(state.vms, named);
    if (!text.has_definition()) return Refusal::no_definition;
    auto extended = parse_extended_settings(text.text());
    if (!extended || (state.level < 5 && !extended->evidence.empty())) return Refusal::malformed;
    settings.disks = std::move(extended->disks);
    settings.options = std::move(extended->options);
    settings.evidence = std::move(extended->evidence);
    consume(state.vms, named);
    return Refusal::none;
}

// ---- Its name and options -----------------------------------------------------------------------

Refusal rename(const GuardedVms& vms, GuardedVm& vm, const std::string& name) {
    if (name.size() > vm_name_bytes_max) return Refusal::malformed;
    const GuardedVm* namesake = vms.vm(name);
    if (namesake != nullptr && namesake != &vm) return Refusal::vm_name_taken;
    vm.name = name;
    return Refusal::none;
}

/// Only a failure gives a VM up. So the oldest failures that exceed a stricter limit count no more.
void forgive_excess_failures(GuardedVm& vm) {
    while (has_given_up(vm)) {
        const auto oldest = std::ranges::find(vm.failures, true, &VmFailure::uses_restart);
        oldest->uses_restart = false;
        // Level 3 counted a health restart here. If kept, it would now use the health budget.
        if (oldest->what == VmFailure::What::unhealthy) vm.failures.erase(oldest);
    }
}

/// A new wish for placement counts, wherever an earlier request has moved the VM.
void replace_settings(GuardedVm& vm, VmSettings settings, Level level) {
    const ServiceOptions before = service_options(vm.settings), now = service_options(settings);
    if (before.prefer != now.prefer || before.failback != now.failback)
        vm.is_placed_by_hand = false;
    const bool was_given_up = has_given_up(vm);
    vm.settings = std::move(settings);
    if (level >= 4 && !was_given_up) forgive_excess_failures(vm);
}

Refusal set_options(ClusterState& state, const VmUuid& uuid, VmSettings settings) {
    GuardedVm* vm = state.vms.vm(uuid);
    if (vm == nullptr) return Refusal::no_vm;
    settings.memory_mib = vm->settings.memory_mib;
    settings.vcpus = vm->settings.vcpus;
    settings.definition = vm->settings.definition;
    settings.disks = vm->settings.disks;
    settings.evidence = vm->settings.evidence;
    if (!well_formed(settings)) return Refusal::malformed;
    if (vm->settings == settings) return Refusal::already;
    if (vm->settings.on_isolation != settings.on_isolation && is_owned(state, *vm))
        return Refusal::owned;
    replace_settings(*vm, std::move(settings), state.level);
    return are_definitions_too_long(state) ? Refusal::no_room : Refusal::none;
}

}  // namespace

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
    if (entry.based_on && *entry.based_on != settings_digest(vms.vm(entry.uuid)))
        return Refusal::stale_settings;
    VmSettings settings = entry.settings;
    if (const Refusal refusal =
            entry.extended ? unpack(state, *entry.extended, settings) : Refusal::none;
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
    if (vm->settings.disks != settings.disks && vm->settings.definition != settings.definition) {
        vm->drift = {};
        if (state.level >= 5) vm->disks_chosen_at = state.index;
    }
    replace_settings(*vm, std::move(settings), state.level);
    if (are_definitions_too_long(state)) return Refusal::no_room;
    if (are_too_many_disks(state, *vm)) return Refusal::too_many_disks;
    consume(vms, entry.settings.definition);
    return adopts ? adopt(state, *vm, *entry.running) : Refusal::none;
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
    settings.evidence = entry.evidence;
    settings.definition = entry.definition;
    if (entry.extended) {
        const Refusal refusal = unpack(state, *entry.extended, settings);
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
    // An older mark says more.
    if (entry.what == VmDrift::What::unwatched && vm->drift.what != VmDrift::What::none)
        return Refusal::already;
    const bool has_drifted = entry.what != VmDrift::What::none;
    VmDrift drift = has_drifted ? VmDrift{entry.what, entry.member, entry.about} : VmDrift{};
    if (vm->drift == drift) return Refusal::already;
    vm->drift = std::move(drift);
    return Refusal::none;
}

}  // namespace inquest
