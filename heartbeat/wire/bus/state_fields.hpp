// The byte layout of the replicated state, at each level. Only cluster_codec.cpp uses it; the
// guarded VMs are in vm_fields.hpp. A new field needs a new level (core/settings/level.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bus/vm_fields.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <vector>

namespace inquest::wire {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Timing>& timing) {
    pack.length(timing.beat_interval);
    pack.length(timing.path_limit);
    pack.length(timing.condemn_after);
    pack.length(timing.boot_grace);
    pack.length(timing.lease);
    pack.length(timing.restart_grace);
    pack.length(timing.watchdog);
    pack.length(timing.margin);
    pack.length(timing.pulse_limit);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<AgreedPath>& path) {
    pack.text(path.name, name_bytes_max);
    pack.word(path.kind, word_count<PathKind>());
    pack.text(path.fate, name_bytes_max);
    pack.number(path.port);
    pack.word(path.admin, truth_values);
}

template <typename Pack>
void addresses(Pack& pack, typename Pack::template Of<std::vector<PathAddress>>& all) {
    pack.list(all, paths_max, [&](auto& address) {
        pack.number(address.path);
        pack.text(address.address, address_bytes_max);
    });
}

template <typename Pack>
void member_ids(Pack& pack, typename Pack::template Of<std::vector<MemberId>>& all) {
    pack.list(all, members_max, [&](auto& member) { pack.number(member); });
}

template <typename Pack>
void voter_set(Pack& pack, typename Pack::template Of<VoterSet>& voters) {
    pack.bounded(voters, [&](auto& voter) { pack.number(voter); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceDevice>& device) {
    pack.text(device.name, fence_name_bytes_max);
    pack.text(device.agent, fence_name_bytes_max);
    pack.word(device.proves, fence_proofs);
    pack.list(device.options, fence_options_max, [&](auto& option) {
        pack.text(option.name, fence_word_bytes_max);
        pack.text(option.value, fence_word_bytes_max);
    });
    pack.list(device.plugs, limits_at(pack.level()).members, [&](auto& plug) {
        pack.number(plug.member);
        pack.text(plug.plug, fence_word_bytes_max);
    });
    pack.text(device.secrets, name_bytes_max);
    pack.list(device.run_by, limits_at(pack.level()).members,
              [&](auto& member) { pack.number(member); });
    pack.length(device.timeout);
    if (pack.level() < 1) return;
    pack.list(device.covers, fence_covers_max,
              [&](auto& storage) { pack.text(storage, fence_word_bytes_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceMethod>& part) {
    pack.word(part.kind, fence_part_kinds);
    pack.text(part.device, fence_name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceTopology>& plan) {
    pack.list(plan.levels, fence_levels_max, [&](auto& level) {
        pack.list(level, fence_parts_max, [&](auto& part) { fields(pack, part); });
    });
    pack.length(plan.delay);
    pack.number(plan.priority);
    pack.text(plan.fate, name_bytes_max);
    if (pack.level() < 3) return;
    pack.word(plan.any_outlet_suffices, truth_values);
    pack.length(plan.panic_delay);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceRateLimit>& storm) {
    pack.number(storm.limit);
    pack.length(storm.window);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceAttempt>& attempt) {
    pack.number(attempt.index);
    pack.number(attempt.fence_level);
    pack.list(attempt.tasks, fence_parts_max, [&](auto& task) {
        fields(pack, task.method);
        pack.word(task.proves, fence_proofs);
        pack.number(task.by);
        pack.word(task.result, fence_statuses);
        pack.text(task.why, fence_why_bytes_max);
        if (pack.level() >= 3) pack.word(task.races_unfencing, truth_values);
        if (pack.level() >= 5) pack.word(task.is_own_bmc, truth_values);
    });
    pack.number(attempt.wall_seconds);
    if (pack.level() >= 3) pack.word(attempt.reported_off, truth_values);
    if (pack.level() >= 5) pack.word(attempt.check, power_checks);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<OpenOrder>& order) {
    pack.number(order.index);
    pack.length(order.timeout);
    pack.must(order.timeout >= Duration::zero() && order.timeout <= fence_timeout_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Condemnation>& condemnation) {
    pack.number(condemnation.index);
    pack.number(condemnation.incarnation);
    pack.word(condemnation.hold, holds);
    pack.length(condemnation.silence);
    voter_set(pack, condemnation.testifiers);
    pack.number(condemnation.wall_seconds);
    pack.word(condemnation.receipt, receipts);
    pack.text(condemnation.user, name_bytes_max);
    pack.word(condemnation.withdrawn, truth_values);
    pack.text(condemnation.requested_by, name_bytes_max);
    pack.word(condemnation.hold_lifted, truth_values);
    pack.number(condemnation.attempts);
    pack.optional(condemnation.attempt, [&](auto& attempt) { fields(pack, attempt); });
    if (pack.level() < 1) return;
    pack.list(condemnation.fenced_storages, fenced_storages_max,
              [&](auto& storage) { pack.number(storage); });
    pack.word(condemnation.cause, word_count<Cause>());
    pack.must(pack.level() >= 3 || condemnation.cause < Cause::panic);
    if (pack.level() < 3) return;
    pack.optional(condemnation.abandoned, [&](auto& order) { fields(pack, order); });
    for (auto& tries : condemnation.tries) pack.number(tries);
    pack.list(condemnation.earlier, fence_levels_max - 1,
              [&](auto& attempt) { fields(pack, attempt); });
    pack.must(condemnation.attempt || condemnation.earlier.empty());
    pack.word(condemnation.was_found_on, truth_values);
    if (pack.level() < 4) return;
    pack.list(condemnation.freed_vms, limits_at(4).vms, [&](auto& vm) { pack.fixed(vm); });
    if (pack.level() < 5) return;
    pack.list(condemnation.watches, fence_devices_max, [&](auto& watch) {
        pack.text(watch.device, fence_name_bytes_max);
        member_ids(pack, watch.heard);
    });
    pack.number(condemnation.power_index);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PowerOn>& step) {
    pack.word(step.stage, word_count<PowerOn::Stage>());
    pack.number(step.index);
    pack.number(step.by);
    pack.text(step.user, name_bytes_max);
    pack.text(step.why, fence_why_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<RecoveryPolicy>& policy) {
    pack.word(policy.on_storage_loss, word_count<OnStorageLoss>());
    pack.length(policy.storage_timeout);
    pack.word(policy.fence_unguarded, truth_values);
    pack.word(policy.on_network_loss, word_count<OnNetworkLoss>());
    pack.word(policy.probe_vlans, truth_values);
    pack.word(policy.power_on, truth_values);
    if (pack.level() >= 4) {
        pack.word(policy.mend_bonds, truth_values);
        pack.text(policy.migration_path, name_bytes_max);
        pack.list(policy.migration_exclude, paths_max,
                  [&](auto& path) { pack.text(path, name_bytes_max); });
    }
    if (pack.level() >= 5)
        pack.list(policy.detour_over, paths_max,
                  [&](auto& path) { pack.text(path, name_bytes_max); });
    pack.must(pack.level() >= 4 || policy.on_network_loss != OnNetworkLoss::recover);
    pack.must(policy.storage_timeout >= storage_timeout_min &&
              policy.storage_timeout <= storage_timeout_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FindingMuted>& mute) {
    pack.text(mute.code, name_bytes_max);
    pack.text(mute.subject, mute_subject_bytes_max);
    pack.text(mute.user, name_bytes_max);
    pack.number(mute.wall_seconds);
    pack.number(mute.length_seconds);
    pack.must(mute.wall_seconds >= 0 && mute.wall_seconds <= mute_wall_seconds_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<NotifyTarget>& target) {
    pack.text(target.name, name_bytes_max);
    pack.long_text(target.settings, notify_text_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Watchdog>& watchdog) {
    pack.word(watchdog.kind, watchdog_kinds);
    pack.word(watchdog.trusted, truth_values);
    pack.length(watchdog.reset_within);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Contradiction>& known) {
    pack.text(known.device, fence_name_bytes_max);
    pack.word(known.evidence, word_count<Contradiction::Evidence>());
    pack.number(known.index);
    pack.word(known.is_repaired, truth_values);
    pack.number(known.reported);
    pack.list(known.vms, limits_at(4).vms, [&](auto& vm) { pack.fixed(vm); });
    pack.must(pack.level() >= 5 || known.evidence != Contradiction::Evidence::other_silent);
    if (pack.level() >= 5) member_ids(pack, known.silenced);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FormerContradiction>& former) {
    pack.number(former.outlet);
    pack.number(former.member);
    pack.number(former.newest_id);
    fields(pack, former.known);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<RemovedMachine>& machine) {
    pack.number(machine.id);
    pack.text(machine.name, name_bytes_max);
    pack.number(machine.condemnation);
    pack.number(machine.hardware);
    pack.number(machine.boot_tag);
    pack.optional(machine.self_fence_wait, [&](auto& wait) {
        pack.length(wait);
        pack.must(wait > Duration::zero() && wait <= 4 * reset_within_max);
    });
    pack.list(machine.cuts, fence_levels_max * fence_parts_max,
              [&](auto& one) { fields(pack, one); });
    pack.list(machine.power, fence_parts_max, [&](auto& one) { fields(pack, one); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<AgreedMember>& member) {
    pack.number(member.id);
    pack.text(member.name, name_bytes_max);
    pack.word(member.role, word_count<Role>());
    pack.word(member.may_vote, truth_values);
    pack.word(member.votes, truth_values);
    pack.word(member.join_state, truth_values);
    pack.word(member.maintenance, truth_values);
    pack.fixed(member.invitation);
    pack.number(member.incarnation);
    pack.number(member.boot_tag);
    addresses(pack, member.addresses);
    pack.optional(member.self_fencing, [&](auto& settings) {
        fields(pack, settings.watchdog);
        pack.length(settings.lease);
    });
    pack.optional(member.condemnation, [&](auto& condemnation) { fields(pack, condemnation); });
    fields(pack, member.fence);
    if (pack.level() >= 1) pack.number(member.machine);
    if (pack.level() < 3) return;
    pack.list(member.unfencings, open_unfencings_max, [&](auto& open) {
        pack.text(open.device, fence_name_bytes_max);
        fields(pack, open.order);
        pack.word(open.repeats, truth_values);
    });
    pack.optional(member.pending_fence, [&](auto& order) { fields(pack, order); });
    pack.number(member.revocation_index);
    pack.word(member.enforcement, enforcements);
    pack.word(member.keeps_vms, truth_values);
    pack.list(member.reported_on, fence_levels_max * fence_parts_max,
              [&](auto& device) { pack.text(device, fence_name_bytes_max); });
    pack.list(member.failures, host_failures_max, [&](auto& when) { pack.number(when); });
    pack.optional(member.power_on, [&](auto& step) { fields(pack, step); });
    pack.optional(member.powered_on_at, [&](auto& when) { pack.number(when); });
    if (pack.level() < 4) return;
    pack.number(member.hardware);
    pack.number(member.bmc);
    pack.number(member.confirmed_bmc);
    pack.word(member.departure, departure_kinds);
    pack.number(member.token_expires);
    if (pack.level() >= 5) pack.fixed(member.token_user);
    pack.list(member.contradictions, fence_devices_max, [&](auto& one) { fields(pack, one); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<AgreedKey>& key) {
    pack.number(key.number);
    pack.fixed(key.key);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ClusterState>& state) {
    pack.number(state.index);
    pack.number(state.hash);
    pack.text(state.name, name_bytes_max);
    pack.fixed(state.uuid);
    pack.number(state.generation);
    pack.word(state.armed, truth_values);
    fields(pack, state.timing);
    pack.number(state.timing_index);
    pack.list(state.paths, paths_max, [&](auto& path) { fields(pack, path); });
    pack.list(state.members, limits_at(pack.level()).members,
              [&](auto& member) { fields(pack, member); });
    pack.list(state.tombstones, tombstones_max, [&](auto& tombstone) {
        pack.number(tombstone.id);
        pack.text(tombstone.name, name_bytes_max);
        pack.number(tombstone.index);
    });
    pack.list(state.keys, agreed_keys_max, [&](auto& key) { fields(pack, key); });
    pack.number(state.key_waiting);
    pack.list(state.requests, requests_max, [&](auto& request) {
        pack.number(request.id);
        pack.word(request.outcome, entry_refusals);
        pack.number(request.index);
    });
    pack.number(state.newest_id);
    pack.list(state.recoveries, recoveries_max, [&](auto& recovery) {
        pack.number(recovery.generation);
        pack.number(recovery.index);
        pack.number(recovery.survivor);
        pack.text(recovery.user, name_bytes_max);
        pack.number(recovery.wall_seconds);
    });
    pack.list(state.devices, limits_at(pack.level()).fence_devices,
              [&](auto& device) { fields(pack, device); });
    fields(pack, state.storm);
    pack.list(state.fences, recent_fences_max, [&](auto& fence) {
        pack.number(fence.condemnation);
        pack.number(fence.member);
        pack.number(fence.wall_seconds);
    });
    fields(pack, state.vms);
    if (pack.level() >= 1) pack.number(state.level);
    if (pack.level() < 3) return;
    pack.number(state.armed_index);
    pack.optional(state.overcommit_percent, [&](auto& percent) { pack.number(percent); });
    pack.optional(state.recovery, [&](auto& policy) { fields(pack, policy); });
    pack.list(state.notify_targets, notify_targets_max, [&](auto& one) { fields(pack, one); });
    if (pack.level() < 4) return;
    pack.list(state.removed_machines, members_max, [&](auto& one) { fields(pack, one); });
    pack.list(state.mutes, mutes_max, [&](auto& one) { fields(pack, one); });
    pack.list(state.token_keys, agreed_keys_max, [&](auto& number) { pack.number(number); });
    pack.optional(state.notice_key, [&](auto& key) { fields(pack, key); });
    if (pack.level() >= 5)
        pack.list(state.former_contradictions, former_contradictions_max,
                  [&](auto& one) { fields(pack, one); });
}

}  // namespace inquest::wire
