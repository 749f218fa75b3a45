// The byte layout of each message of guard_line.hpp, in each version. Private to this module.
// pack.level() is the version. A new field goes at the end, behind a test of it.
#pragma once

#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/wire/bus/memory_fields.hpp"
#include "heartbeat/wire/bus/startup_fields.hpp"
#include "heartbeat/wire/bytes/packing.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

// The first byte of each message in version 0 (variants.hpp). In version 3 it wraps around to 0.
inline constexpr std::uint8_t first_guard_tag = 0xd0;
constexpr std::uint8_t tag_of(const DesiredState*) { return first_guard_tag; }
constexpr std::uint8_t tag_of(const DefinitionPiece*) { return first_guard_tag + 1; }
constexpr std::uint8_t tag_of(const VmLookupRequest*) { return first_guard_tag + 2; }
constexpr std::uint8_t tag_of(const GuardStatus*) { return first_guard_tag + 3; }
constexpr std::uint8_t tag_of(const DefinitionChunkRequest*) { return first_guard_tag + 4; }
constexpr std::uint8_t tag_of(const VmLookupResult*) { return first_guard_tag + 5; }
constexpr std::uint8_t tag_of(const Preflight*) { return first_guard_tag + 6; }
constexpr std::uint8_t tag_of(const DefinitionProposal*) { return first_guard_tag + 7; }
constexpr std::uint8_t tag_of(const LeaseUpdate*) { return first_guard_tag + 8; }

/// A limit or a feature that no longer varies. The guard of 0.5 still reads it, so it is written
/// until 0.7. The reader ignores it.
template <typename Pack, typename Number>
void constant(Pack& pack, Number value) {
    pack.number(value);
}
inline constexpr std::uint8_t always_true = 1;

template <typename Pack>
void vm_name_field(Pack& pack, typename Pack::template Of<std::string>& name) {
    pack.text(name, vm_name_bytes_max);
}

template <typename Vm>
bool ascend_by_uuid(const std::vector<Vm>& vms) {
    return std::adjacent_find(vms.begin(), vms.end(), [](const Vm& a, const Vm& b) {
               return a.uuid >= b.uuid;
           }) == vms.end();
}

inline void instant(Writer& pack, const Instant& value) { pack.length(value.time_since_epoch()); }
inline void instant(Reader& pack, Instant& value) {
    Duration since_boot{};
    pack.length(since_boot);
    value = Instant(since_boot);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LeaseUpdate>& lease) {
    instant(pack, lease.read.now);
    pack.length(lease.read.raw);
    pack.length(lease.left);
    pack.word(lease.is_enforced, truth_values);
    pack.must(lease.read.now >= Instant() && lease.read.raw >= Duration::zero());
    pack.must(lease.left >= Duration::zero() && lease.left <= lease_left_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<MigrationPaths>& paths) {
    pack.list(paths, paths_max, [&](auto& path) {
        pack.text(path.name, name_bytes_max);
        pack.text(path.address, address_bytes_max);
        pack.word(path.grade, MigrationPath::grades);
        pack.word(path.rank, MigrationPath::ranks);
        pack.number(path.megabits_per_second);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<MoveParameters>& move) {
    pack.number(move.request.index);
    pack.word(move.request.is_live_only, truth_values);
    pack.word(move.request.is_cancelled, truth_values);
    pack.word(move.destination, destination_states);
    pack.text(move.obstacle, vm_failure_why_bytes_max);
    pack.word(move.request.cause, word_count<MoveCause>());
    pack.word(move.request.is_drain, truth_values);
    pack.length(move.report_age);
    pack.length(move.timeout);
    constant(pack, always_true);  // the ledger accepts the report of a failed move
    constant(pack, always_true);  // the ledger knows co-owners
    pack.word(move.request.is_external, truth_values);
    fields(pack, move.paths);
    pack.word(move.must_abort, truth_values);
    for (const Duration length : {move.report_age, move.timeout})
        pack.must(length >= Duration::zero() && length <= migration_timeout_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DesiredVm>& vm) {
    pack.fixed(vm.uuid);
    vm_name_field(pack, vm.name);
    pack.text(vm.owner, name_bytes_max);
    pack.number(vm.epoch);
    pack.word(vm.goal, vm_goals);
    pack.word(vm.when_isolated, ways_when_isolated);
    pack.word(vm.vetoes, truth_values);
    pack.number(vm.digest);
    pack.text(vm.to, address_bytes_max);
    pack.number(vm.ownership_index);
    pack.word(vm.drift, vm_drifts(pack.level() < 4 ? 4 : 5));
    disks(pack, vm.disks, written_disks_max);
    if (pack.level() >= 4) evidence(pack, vm.evidence);
    if (pack.level() >= 4) pack.text(vm.last_node, name_bytes_max);
    pack.text(vm.to_node, name_bytes_max);
    pack.length(vm.shutdown_timeout);
    pack.must(vm.shutdown_timeout >= Duration::zero() &&
              vm.shutdown_timeout <= shutdown_timeout_max);
    if (vm.goal == VmGoal::leave) fields(pack, vm.move);
    pack.word(vm.migrated_in, migrated_in_states);
    pack.word(vm.is_allowed, truth_values);
    pack.word(vm.stays_off, truth_values);
    pack.word(vm.is_saved, truth_values);
    pack.word(vm.is_stopped, truth_values);
    pack.text(vm.health, vm_option_value_bytes_max);
    pack.length(vm.health_timeout);
    pack.must(vm.health_timeout >= Duration::zero() && vm.health_timeout <= service_time_max);
    pack.word(vm.lacks_uplink, truth_values);
    pack.word(vm.is_disk_doubted, truth_values);
    pack.word(vm.sharing, sharing_stages);
    pack.text(vm.next_node, name_bytes_max);
    pack.text(vm.health_excuse, guard_why_bytes_max);
    pack.text(vm.start_obstacle, vm_failure_why_bytes_max);
    pack.word(vm.goes_down, truth_values);
    pack.word(vm.is_departing, truth_values);
    pack.number(vm.start_order);
    pack.list(vm.starts_after, guarded_vms_max, [&](auto& other) { pack.fixed(other); });
    pack.list(vm.fenced_nodes, members_max, [&](auto& name) { pack.text(name, name_bytes_max); });
    if (pack.level() < 4) return;
    pack.word(vm.has_memory, truth_values);
    pack.word(vm.is_claimed, truth_values);
    pack.word(vm.was_stopped, truth_values);
    pack.number(vm.disks_chosen_at);
    pack.number(vm.priority);
    pack.word(vm.may_finish_backup, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DesiredState>& desired) {
    pack.number(desired.member);
    pack.text(desired.node, name_bytes_max);
    pack.number(desired.incarnation);
    fields(pack, desired.lease);
    pack.word(desired.condemned, truth_values);
    pack.number(desired.failures_acked);
    pack.list(desired.vms, guarded_vms_max, [&](auto& vm) { fields(pack, vm); });
    pack.must(ascend_by_uuid(desired.vms));
    constant(pack, always_true);  // the ledger accepts a DefinitionProposal
    fields(pack, desired.disk_report);
    pack.word(desired.vote_needed, truth_values);
    pack.list(desired.off, members_max, [&](auto& name) { pack.text(name, name_bytes_max); });
    constant(pack, std::uint16_t{written_disks_max});
    pack.list(desired.unguardings, unguardings_max, [&](auto& vm) {
        pack.fixed(vm.uuid);
        pack.number(vm.index);
        vm_name_field(pack, vm.name);
        pack.text(vm.keep_node, name_bytes_max);
        pack.huge_text(vm.definition, definition_bytes_max);
    });
    constant(pack, std::uint32_t{definition_bytes_max});
    pack.list(desired.peers, members_max, [&](auto& peer) {
        pack.text(peer.node, name_bytes_max);
        pack.text(peer.address, address_bytes_max);
        fields(pack, peer.paths);
    });
    pack.length(desired.storage_timeout);
    pack.must(desired.storage_timeout >= storage_timeout_min &&
              desired.storage_timeout <= storage_timeout_max);
    pack.word(desired.is_armed, truth_values);
    pack.text(desired.announcement, guard_why_bytes_max);
    pack.word(desired.is_undecided, truth_values);
    pack.word(desired.may_unmark, truth_values);
    pack.word(desired.is_in_maintenance, truth_values);
    pack.word(desired.awaits_disks, truth_values);
    pack.list(desired.condemned_nodes, members_max,
              [&](auto& name) { pack.text(name, name_bytes_max); });
    if (pack.level() < 4) return;
    pack.number(desired.level);
    pack.length(desired.condemn_after);
    pack.must(desired.condemn_after >= Duration::zero() && desired.condemn_after <= lease_left_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionPiece>& piece) {
    pack.fixed(piece.uuid);
    pack.number(piece.digest);
    pack.list(piece.probes, probe_addresses_max,
              [&](auto& address) { pack.text(address, address_bytes_max); });
    pack.number(piece.definition_bytes);
    pack.number(piece.offset);
    pack.long_text(piece.definition, definition_piece_bytes_max);
    pack.must(piece.definition_bytes <= definition_bytes_max &&
              piece.offset <= piece.definition_bytes &&
              piece.definition.size() <= piece.definition_bytes - piece.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmLookupRequest>& wanted) {
    vm_name_field(pack, wanted.name);
    pack.number(wanted.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmFailureReport>& failure) {
    pack.number(failure.number);
    pack.fixed(failure.uuid);
    pack.number(failure.epoch);
    pack.word(failure.what, vm_failure_kinds(supported_level));
    pack.number(failure.wall_seconds);
    pack.text(failure.why, vm_failure_why_bytes_max);
}

template <typename Pack>
void past_instant(Pack& pack, typename Pack::template Of<Instant>& value) {
    instant(pack, value);
    pack.must(value >= Instant());
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmService>& service) {
    pack.fixed(service.uuid);
    past_instant(pack, service.owned_since);
    pack.optional(service.running_since, [&](auto& since) { past_instant(pack, since); });
    pack.word(service.is_healthy, truth_values);
    if (pack.level() < 4) return;
    pack.word(service.awaits_start_turn, truth_values);
    pack.word(service.has_job, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DiskFault>& fault) {
    pack.fixed(fault.vm);
    pack.word(fault.state, disk_fault_states);
    pack.text(fault.storage, storage_name_bytes_max);
    pack.text(fault.why, guard_why_bytes_max);
    if (pack.level() < 4) return;
    pack.list(fault.unwritten, listed_storages_max,
              [&](auto& name) { pack.text(name, storage_name_bytes_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Quorum>& quorum) {
    pack.text(quorum.name, guard_why_bytes_max);
    pack.number(quorum.needed);
    pack.list(quorum.voters, quorum_items_max, [&](auto& voter) {
        pack.list(voter.names, quorum_items_max,
                  [&](auto& name) { pack.text(name, name_bytes_max); });
        pack.number(voter.votes);
    });
    pack.text(quorum.error, guard_why_bytes_max);
    pack.list(quorum.storages, quorum_items_max,
              [&](auto& name) { pack.text(name, guard_why_bytes_max); });
}

template <typename Pack>
void status_fields(Pack& pack, typename Pack::template Of<VmStatus>& vm) {
    if (pack.level() != guard_opening_version) return fields(pack, vm);
    pack.fixed(vm.uuid);
    pack.number(vm.epoch);
    pack.word(vm.state, vm_states);
    pack.text(vm.why, guard_why_bytes_max);
    pack.text(vm.storage, guard_storage_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<GuardStatus>& status) {
    pack.word(status.guests, word_count<RunningVms>());
    pack.text(status.error, guard_why_bytes_max);
    pack.number(status.memory.total_mib);
    pack.number(status.memory.available_mib);
    pack.number(status.vcpus);
    pack.list(status.vms, guarded_vms_max, [&](auto& vm) { status_fields(pack, vm); });
    pack.list(status.failures, reported_failures_max,
              [&](auto& failure) { fields(pack, failure); });
    pack.must(ascend_by_uuid(status.vms));
    if (pack.level() == guard_opening_version) return;
    fields(pack, status.disk_report);
    pack.word(status.shuts_down, truth_values);
    pack.list(status.unguards_done, unguardings_max, [&](auto& index) { pack.number(index); });
    pack.word(status.is_enrolling, truth_values);
    memory_details(pack, status.memory);
    pack.list(status.moves, guarded_vms_max, [&](auto& end) {
        pack.fixed(end.uuid);
        pack.number(end.epoch);
        pack.text(end.migrated_to, name_bytes_max);
        pack.word(end.is_paused, truth_values);
        pack.number(end.move);
        pack.word(end.cause, word_count<FailedMove::Cause>());
        pack.text(end.why, vm_failure_why_bytes_max);
    });
    pack.list(status.services, guarded_vms_max, [&](auto& service) { fields(pack, service); });
    pack.list(status.disk_faults, guarded_vms_max, [&](auto& fault) { fields(pack, fault); });
    pack.list(status.readable, guarded_vms_max, [&](auto& vm) { pack.fixed(vm); });
    pack.number(status.unguarded_vms);
    pack.list(status.handovers, guarded_vms_max, [&](auto& report) {
        pack.fixed(report.uuid);
        pack.number(report.epoch);
        pack.word(report.step, handover_steps);
        pack.number(report.move);
        pack.text(report.task, vm_failure_why_bytes_max);
    });
    pack.word(status.error_kind, word_count<HostError>());
    pack.word(status.powers_off, truth_values);
    pack.word(status.is_counting, truth_values);
    pack.word(status.owes_unguarded_stops, truth_values);
    pack.list(status.quorums, quorum_items_max, [&](auto& quorum) { fields(pack, quorum); });
    pack.list(status.startups, guarded_vms_max, [&](auto& one) { fields(pack, one); });
    pack.list(status.unreadable, guarded_vms_max, [&](auto& fault) { fields(pack, fault); });
    for (auto* wait : {&status.corosync_wait.current, &status.corosync_wait.offered}) {
        pack.length(*wait);
        pack.must(*wait >= Duration::zero() && *wait <= CorosyncWait::max);
    }
    if (pack.level() < 4) return;
    pack.list(status.claims, guarded_vms_max, [&](auto& vm) { pack.fixed(vm); });
    pack.list(status.unguarded, guarded_vms_max, [&](auto& vm) { pack.fixed(vm); });
    pack.number(status.starts_at_once);
    pack.must(status.starts_at_once > 0);
    pack.word(status.is_hurried, truth_values);
    pack.list(status.written, listed_storages_max,
              [&](auto& name) { pack.text(name, storage_name_bytes_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionChunkRequest>& wanted) {
    pack.fixed(wanted.uuid);
    pack.number(wanted.digest);
    pack.number(wanted.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmLookupResult>& found) {
    vm_name_field(pack, found.name);
    pack.list(found.problems, domain_problems_max,
              [&](auto& problem) { pack.text(problem, domain_problem_bytes_max); });
    pack.fixed(found.uuid);
    pack.word(found.running, truth_values);
    pack.number(found.memory_mib);
    pack.number(found.vcpus);
    pack.number(found.digest);
    pack.number(found.definition_bytes);
    pack.number(found.offset);
    pack.long_text(found.definition, definition_piece_bytes_max);
    pack.must(found.definition_bytes <= definition_bytes_max &&
              found.offset <= found.definition_bytes &&
              found.definition.size() <= found.definition_bytes - found.offset);
    if (pack.level() == guard_opening_version) return;
    disks(pack, found.disks, written_disks_max);
    pack.list(found.notes, domain_problems_max,
              [&](auto& note) { pack.text(note, domain_problem_bytes_max); });
    pack.word(found.is_too_long, truth_values);
    if (pack.level() >= 4) evidence(pack, found.evidence);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmFault>& fault) {
    pack.word(fault.what, vm_faults);
    pack.text(fault.about, vm_fault_bytes_max);
    pack.fixed(fault.vm);
    if (pack.level() != guard_opening_version) pack.text(fault.remedy, vm_fault_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Preflight>& preflight) {
    pack.list(preflight.faults, reported_faults_max, [&](auto& fault) { fields(pack, fault); });
    if (pack.level() == guard_opening_version) return;
    pack.list(preflight.storages, reported_storages_max,
              [&](auto& name) { pack.text(name, storage_name_bytes_max); });
    pack.list(preflight.huge_pages, guarded_vms_max, [&](auto& use) {
        pack.fixed(use.vm);
        pack.number(use.page_kib);
    });
    pack.list(preflight.arrivals, guarded_vms_max, [&](auto& vm) { pack.fixed(vm); });
    pack.list(preflight.connections, members_max, [&](auto& connection) {
        pack.text(connection.node, name_bytes_max);
        pack.text(connection.error, vm_fault_bytes_max);
    });
    pack.list(preflight.lock_waits, reported_lock_waits_max, [&](auto& lock) {
        pack.fixed(lock.vm);
        pack.text(lock.storage, storage_name_bytes_max);
        pack.length(lock.wait);
        pack.must(lock.wait >= Duration::zero());
    });
    pack.list(preflight.links, reported_links_max, [&](auto& link) {
        pack.fixed(link.vm);
        pack.text(link.name, link_name_bytes_max);
        pack.number(link.vlan);
        pack.word(link.are_all_listed, truth_values);
    });
    pack.text(preflight.corosync_address, vm_fault_bytes_max);
    if (pack.level() < 4) return;
    pack.list(preflight.unwatched, guarded_vms_max, [&](auto& parts) {
        pack.fixed(parts.vm);
        pack.text(parts.card, vm_fault_bytes_max);
        pack.text(parts.disk, vm_fault_bytes_max);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionProposal>& proposal) {
    pack.fixed(proposal.uuid);
    pack.number(proposal.epoch);
    pack.number(proposal.digest);
    pack.word(proposal.drift, vm_drifts(4));  // only inquestd says `unwatched`
    pack.text(proposal.about, drift_bytes_max);
    pack.huge_text(proposal.definition, definition_bytes_max);
    pack.number(proposal.memory_mib);
    pack.number(proposal.vcpus);
    disks(pack, proposal.disks, written_disks_max);
    vm_name_field(pack, proposal.name);
    if (pack.level() >= 4) evidence(pack, proposal.evidence);
}

}  // namespace inquest::wire
