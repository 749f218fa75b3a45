// The byte layout of guarded VMs in the replicated state, and of the entries about them. Only
// cluster_codec.cpp uses it. A new field needs a new level (core/settings/level.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/bus/startup_fields.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace inquest::wire {

// ---- The state's parts --------------------------------------------------------------------------

/// A length or an offset in a definition: two bytes below level 3.
inline void text_position(Writer& writer, std::uint32_t position) {
    if (writer.level() >= 3) return writer.number(position);
    writer.number(static_cast<std::uint16_t>(position));
}

inline void text_position(Reader& reader, std::uint32_t& position) {
    if (reader.level() >= 3) return reader.number(position);
    std::uint16_t narrow = 0;
    reader.number(narrow);
    position = narrow;
}

template <typename Pack>
void definition_text(Pack& pack, typename Pack::template Of<std::string>& text) {
    const std::size_t most = limits_at(pack.level()).definition_bytes_of_vm;
    pack.level() >= 3 ? pack.huge_text(text, most) : pack.long_text(text, most);
}

/// Only the digest and the length: in an entry, and for a definition that is still arriving.
inline void named(Writer& writer, const VmDefinition& definition) {
    writer.number(definition.digest());
    text_position(writer, definition.bytes());
}

inline void named(Reader& reader, VmDefinition& definition) {
    std::uint64_t digest = 0;
    std::uint32_t bytes = 0;
    reader.number(digest);
    text_position(reader, bytes);
    reader.must(bytes <= limits_at(reader.level()).definition_bytes_of_vm);
    definition = VmDefinition::named(digest, bytes);
}

inline void whole(Writer& writer, const VmDefinition& definition) {
    definition_text(writer, std::string(definition.text()));
}

inline void whole(Reader& reader, VmDefinition& definition) {
    std::string text;
    definition_text(reader, text);
    definition = VmDefinition(std::move(text));
}

/// A text that may be absent.
inline void whole_if_any(Writer& writer, const VmDefinition& definition) {
    whole(writer, definition);
}

inline void whole_if_any(Reader& reader, VmDefinition& definition) {
    whole(reader, definition);
    if (definition.bytes() == 0) definition = {};
}

/// From level 3 on a list of up to 255 has a length of one byte, since an entry has no byte to
/// spare.
template <typename T, typename Each>
void short_list(Writer& writer, const std::vector<T>& values, std::size_t most, Each each) {
    if (writer.level() < 3) return writer.list(values, most, each);
    writer.number(static_cast<std::uint8_t>(values.size()));
    for (const T& value : values) each(value);
}

template <typename T, typename Each>
void short_list(Reader& reader, std::vector<T>& values, std::size_t most, Each each) {
    if (reader.level() < 3) return reader.list(values, most, each);
    std::uint8_t size = 0;
    reader.number(size);
    reader.must(size <= most);
    values.assign(std::min<std::size_t>(size, most), T{});
    for (T& value : values) each(value);
}

/// In an entry: the disks, or the name of the annex that has them.
template <typename Pack>
void disks_or_extended(Pack& pack, typename Pack::template Of<std::vector<AgreedDisk>>& all,
                       typename Pack::template Of<std::optional<VmDefinition>>& extended) {
    if (pack.level() >= 3) pack.optional(extended, [&](auto& text) { named(pack, text); });
    if (!extended) disks(pack, all, inline_disks_max);
}

/// The fields of level 0, without the definition.
template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmSettings>& settings) {
    pack.number(settings.priority);
    pack.text(settings.group, name_bytes_max);
    short_list(pack, settings.allowed, limits_at(pack.level()).members,
               [&](auto& member) { pack.number(member); });
    pack.word(settings.on_isolation, ways_on_isolation);
    pack.number(settings.restarts.most);
    pack.length(settings.restarts.window);
    short_list(pack, settings.probes, probe_addresses_max,
               [&](auto& address) { pack.text(address, address_bytes_max); });
    pack.number(settings.memory_mib);
    pack.number(settings.vcpus);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<AutomaticMove>& move) {
    pack.word(move.cause, word_count<MoveCause>());
    pack.number(move.from);
    pack.number(move.to);
    pack.number(move.wall_seconds);
}

constexpr std::size_t failures_max_at(Level level) {
    return vm_failures_max + (level < 4 ? 0 : health_restarts_max);
}

template <typename Pack>
void progress_field(Pack& pack, typename Pack::template Of<std::optional<StartProgress>>& known) {
    pack.optional(known, [&](auto& progress) {
        pack.number(progress.seconds);
        pack.word(progress.is_healthy, truth_values);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmOwner>& owner) {
    pack.number(owner.member);
    pack.number(owner.incarnation);
    pack.number(owner.boot_tag);
    pack.number(owner.index);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<GuardedVm>& vm) {
    pack.fixed(vm.uuid);
    pack.text(vm.name, limits_at(pack.level()).vm_name_bytes);
    fields(pack, vm.settings);
    if (pack.level() >= 1) {
        disks(pack, vm.settings.disks, limits_at(pack.level()).disks_of_vm);
        pack.length(vm.settings.shutdown_timeout);
    }
    if (pack.level() >= 5) evidence(pack, vm.settings.evidence);
    whole(pack, vm.settings.definition);
    pack.word(vm.target_role, word_count<TargetRole>());
    pack.number(vm.destination);
    pack.number(vm.home);
    pack.optional(vm.owner, [&](auto& owner) { fields(pack, owner); });
    pack.number(vm.epoch);
    pack.list(vm.failures, failures_max_at(pack.level()), [&](auto& failure) {
        pack.word(failure.what, vm_failure_kinds(pack.level()));
        pack.number(failure.member);
        pack.number(failure.epoch);
        pack.number(failure.wall_seconds);
        if (pack.level() >= 1) pack.text(failure.why, vm_failure_why_bytes_max);
        if (pack.level() >= 3) pack.word(failure.uses_restart, truth_values);
    });
    if (pack.level() < 1) return;
    pack.word(vm.drift.what, vm_drifts(pack.level()));
    pack.number(vm.drift.member);
    pack.text(vm.drift.about, drift_bytes_max);
    pack.text(vm.last_stop, last_stop_bytes_max);
    if (pack.level() < 3) return;
    pack.list(vm.settings.options, vm_options_max, [&](auto& option) {
        pack.text(option.name, vm_option_name_bytes_max);
        pack.text(option.value, vm_option_value_bytes_max);
    });
    pack.word(vm.is_released, truth_values);
    pack.word(vm.is_started_by_hand, truth_values);
    pack.number(vm.move.index);
    pack.word(vm.move.is_live_only, truth_values);
    pack.word(vm.move.is_cancelled, truth_values);
    pack.optional(vm.failed_move, [&](auto& failed) {
        pack.number(failed.to);
        pack.word(failed.cause, word_count<FailedMove::Cause>());
        pack.text(failed.why, vm_failure_why_bytes_max);
    });
    pack.optional(vm.last_migration, [&](auto& migration) {
        pack.number(migration.member);
        pack.number(migration.epoch);
        pack.word(migration.is_paused, truth_values);
    });
    pack.word(vm.move.cause, word_count<MoveCause>());
    pack.word(vm.move.is_drain, truth_values);
    pack.list(vm.automatic_moves, automatic_moves_max * word_count<MoveCause>(),
              [&](auto& move) { fields(pack, move); });
    pack.word(vm.is_placed_by_hand, truth_values);
    pack.word(vm.is_started_early, truth_values);
    pack.word(vm.move.is_external, truth_values);
    pack.optional(vm.co_owner, [&](auto& co_owner) {
        fields(pack, co_owner.boot);
        pack.word(co_owner.is_recalled, truth_values);
    });
    if (pack.level() >= 4)
        pack.list(vm.failed_targets, members_max, [&](auto& member) { pack.number(member); });
    if (pack.level() >= 4) progress_field(pack, vm.progress);
    if (pack.level() >= 4) pack.number(vm.last_node);
    if (pack.level() >= 4) fields(pack, vm.startup);
    if (pack.level() >= 4) pack.word(vm.stops_with_cluster, truth_values);
    if (pack.level() < 5) return;
    pack.optional(vm.saved_memory, [&](auto& memory) {
        pack.number(memory.member);
        pack.word(memory.is_lost, truth_values);
    });
    pack.word(vm.is_claimed, truth_values);
    pack.word(vm.was_stopped, truth_values);
    if (pack.level() >= 5) pack.number(vm.disks_chosen_at);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<GuardedVms>& vms) {
    pack.list(vms.list, limits_at(pack.level()).vms, [&](auto& vm) { fields(pack, vm); });
    pack.list(vms.partial, limits_at(pack.level()).partial_definitions, [&](auto& one) {
        named(pack, one.whole);
        definition_text(pack, one.text);
    });
    if (pack.level() < 3) return;
    pack.list(vms.unguarded, guarded_vms_max, [&](auto& vm) {
        pack.fixed(vm.uuid);
        pack.text(vm.name, limits_at(pack.level()).vm_name_bytes);
        pack.number(vm.index);
        pack.number(vm.keep_node);
        whole_if_any(pack, vm.definition);
        pack.list(vm.pending, members_max, [&](auto& member) { pack.number(member); });
    });
}

// ---- The entries --------------------------------------------------------------------------------

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionPart>& part) {
    named(pack, part.whole);
    text_position(pack, part.offset);
    pack.long_text(part.text, definition_part_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmGuarded>& guarded) {
    pack.fixed(guarded.uuid);
    pack.text(guarded.name, limits_at(pack.level()).vm_name_bytes);
    fields(pack, guarded.settings);
    if (pack.level() >= 1) {
        disks_or_extended(pack, guarded.settings.disks, guarded.extended);
        pack.length(guarded.settings.shutdown_timeout);
    }
    named(pack, guarded.settings.definition);
    pack.optional(guarded.running, [&](auto& running) {
        pack.number(running.member);
        pack.number(running.incarnation);
    });
    // Only a VM that this node's guard has shown can be running.
    if (pack.level() >= 3 && !guarded.running) pack.word(guarded.keeps_definition, truth_values);
    if (pack.level() >= 4)
        pack.optional(guarded.based_on, [&](auto& digest) { pack.number(digest); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmUnguarded>& unguarded) {
    pack.fixed(unguarded.uuid);
    pack.number(unguarded.owner);
    if (pack.level() >= 3) pack.number(unguarded.keep_node);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmUnguardDone>& said) {
    pack.fixed(said.uuid);
    pack.number(said.unguarded);
    pack.number(said.member);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmTargetSet>& request) {
    pack.fixed(request.uuid);
    pack.word(request.target_role, word_count<TargetRole>());
    pack.number(request.destination);
    if (pack.level() >= 1) pack.word(request.discard_drift, truth_values);
    if (pack.level() < 3) return;
    pack.number(request.from);
    pack.word(request.is_live_only, truth_values);
    pack.word(request.is_external, truth_values);
    if (pack.level() >= 4) pack.word(request.is_cluster_stop, truth_values);
    if (pack.level() >= 5) pack.word(request.discards_memory, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ClusterTargetSet>& request) {
    pack.word(request.target_role, word_count<TargetRole>());
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmAssigned>& given) {
    pack.fixed(given.uuid);
    pack.number(given.member);
    pack.number(given.incarnation);
    pack.number(given.epoch);
    if (pack.level() < 3) return;
    pack.word(given.has_copy, truth_values);
    pack.word(given.is_early, truth_values);
    if (pack.level() >= 5) pack.word(given.is_claim, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmMoveOrdered>& ordered) {
    pack.fixed(ordered.uuid);
    pack.number(ordered.epoch);
    fields(pack, ordered.move);
    if (pack.level() >= 4) pack.word(ordered.may_restart, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmReleased>& released) {
    pack.fixed(released.uuid);
    pack.number(released.member);
    pack.number(released.incarnation);
    pack.number(released.epoch);
    if (pack.level() >= 1) pack.text(released.how, last_stop_bytes_max);
    if (pack.level() < 3) return;
    pack.number(released.migrated_to);
    pack.word(released.is_paused, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmMoveFailed>& failed) {
    pack.fixed(failed.uuid);
    pack.number(failed.member);
    pack.number(failed.incarnation);
    pack.number(failed.epoch);
    pack.number(failed.move);
    pack.word(failed.cause, word_count<FailedMove::Cause>());
    pack.text(failed.why, vm_failure_why_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmHandover>& handover) {
    pack.fixed(handover.uuid);
    pack.number(handover.member);
    pack.number(handover.incarnation);
    pack.number(handover.epoch);
    pack.word(handover.step, handover_steps);
    pack.number(handover.move);
    pack.text(handover.task, vm_failure_why_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<OvercommitSet>& set) {
    pack.number(set.percent);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmFailed>& failed) {
    pack.fixed(failed.uuid);
    pack.number(failed.member);
    pack.number(failed.incarnation);
    pack.number(failed.epoch);
    pack.word(failed.what, vm_failure_kinds(pack.level()));
    pack.number(failed.wall_seconds);
    if (pack.level() >= 1) pack.text(failed.why, vm_failure_why_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmRedefined>& followed) {
    pack.fixed(followed.uuid);
    pack.number(followed.member);
    pack.number(followed.incarnation);
    pack.number(followed.epoch);
    pack.number(followed.memory_mib);
    pack.number(followed.vcpus);
    named(pack, followed.definition);
    disks_or_extended(pack, followed.disks, followed.extended);
    if (pack.level() >= 3) pack.text(followed.name, vm_name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmDrifted>& drifted) {
    pack.fixed(drifted.uuid);
    pack.number(drifted.member);
    pack.number(drifted.incarnation);
    pack.number(drifted.epoch);
    pack.word(drifted.what, vm_drifts(pack.level()));
    pack.text(drifted.about, drift_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmProgressed>& report) {
    pack.fixed(report.uuid);
    pack.number(report.member);
    pack.number(report.incarnation);
    pack.number(report.epoch);
    progress_field(pack, report.progress);
}

}  // namespace inquest::wire
