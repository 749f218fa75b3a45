// The byte layout of each kind of ledger entry, at each level. Only cluster_codec.cpp uses it; the
// entries about VMs are in vm_fields.hpp. A new field needs a new level (core/settings/level.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/wire/bus/state_fields.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

namespace inquest::wire {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Founded>& founded) {
    pack.text(founded.name, name_bytes_max);
    pack.fixed(founded.uuid);
    fields(pack, founded.timing);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PathSet>& set) {
    pack.number(set.path);
    fields(pack, set.settings);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<TimingSet>& set) {
    fields(pack, set.timing);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Invited>& invited) {
    fields(pack, invited.member);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<TokenUsed>& used) {
    pack.number(used.member);
    pack.fixed(used.invitation);
    pack.fixed(used.user);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Joined>& joined) {
    pack.number(joined.member);
    pack.fixed(joined.digest);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VoteSet>& set) {
    pack.number(set.member);
    pack.word(set.votes, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Removed>& removed) {
    pack.number(removed.member);
    fields(pack, removed.key);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<KeyAdded>& added) {
    fields(pack, added.key);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<KeyTakesOver>& taking) {
    pack.number(taking.number);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ArmedSet>& set) {
    pack.word(set.armed, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<MaintenanceSet>& set) {
    pack.number(set.member);
    pack.word(set.maintenance, truth_values);
    if (pack.level() >= 3) pack.word(set.keeps_vms, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<IncarnationBegun>& begun) {
    pack.number(begun.member);
    pack.number(begun.incarnation);
    pack.number(begun.boot_tag);
    if (pack.level() >= 1) pack.number(begun.machine);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Reinvited>& reinvited) {
    pack.number(reinvited.member);
    pack.word(reinvited.role, word_count<Role>());
    pack.word(reinvited.may_vote, truth_values);
    pack.fixed(reinvited.invitation);
    addresses(pack, reinvited.addresses);
    if (pack.level() >= 4) pack.number(reinvited.token_expires);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Recovered>& recovered) {
    pack.number(recovered.generation);
    pack.number(recovered.survivor);
    fields(pack, recovered.key);
    pack.text(recovered.user, name_bytes_max);
    pack.number(recovered.wall_seconds);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Condemned>& condemned) {
    pack.number(condemned.member);
    pack.number(condemned.incarnation);
    pack.word(condemned.hold, holds);
    pack.length(condemned.silence);
    voter_set(pack, condemned.testifiers);
    pack.number(condemned.wall_seconds);
    pack.text(condemned.user, name_bytes_max);
    if (pack.level() >= 1) pack.word(condemned.cause, word_count<Cause>());
    if (pack.level() >= 3) pack.word(condemned.is_confirmed_off, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Acquitted>& acquitted) {
    pack.number(acquitted.member);
    pack.number(acquitted.condemnation);
    if (pack.level() >= 3) pack.length(acquitted.waited);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ConfirmedOff>& confirmed) {
    pack.number(confirmed.member);
    pack.number(confirmed.condemnation);
    pack.text(confirmed.user, name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<HoldLifted>& lifted) {
    pack.number(lifted.member);
    pack.number(lifted.condemnation);
    pack.word(lifted.reason, truth_values);
    pack.number(lifted.wall_seconds);
    if (pack.level() >= 1)
        pack.optional(lifted.last_fence_age, [&](auto& age) { pack.length(age); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<SelfFencingSet>& set) {
    pack.number(set.member);
    pack.number(set.incarnation);
    pack.number(set.timing_index);
    fields(pack, set.watchdog);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<SelfFenceElapsed>& elapsed) {
    pack.number(elapsed.member);
    pack.number(elapsed.condemnation);
    pack.length(elapsed.waited);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<NoVmsDeclared>& declared) {
    pack.number(declared.member);
    pack.number(declared.condemnation);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceDeviceSet>& set) {
    fields(pack, set.device);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceDeviceDropped>& dropped) {
    pack.text(dropped.name, fence_name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FencePlanSet>& set) {
    pack.number(set.member);
    fields(pack, set.plan);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceRateLimitSet>& set) {
    fields(pack, set.storm);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceBegun>& begun) {
    pack.number(begun.member);
    pack.number(begun.condemnation);
    pack.number(begun.number);
    pack.number(begun.fence_level);
    pack.list(begun.by, fence_parts_max, [&](auto& member) { pack.number(member); });
    pack.number(begun.wall_seconds);
    if (pack.level() >= 1)
        pack.optional(begun.last_fence_age, [&](auto& age) { pack.length(age); });
    if (pack.level() < 3) return;
    pack.word(begun.reported_off, truth_values);
    pack.word(begun.keeps_others, truth_values);
    pack.word(begun.was_found_on, truth_values);
    if (pack.level() >= 5) member_ids(pack, begun.heard);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceResultRecorded>& answered) {
    pack.number(answered.member);
    pack.number(answered.condemnation);
    pack.number(answered.attempt);
    pack.number(answered.task);
    pack.number(answered.by);
    pack.word(answered.result, fence_statuses);
    pack.text(answered.why, fence_why_bytes_max);
    if (pack.level() >= 5) pack.number(answered.identity);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PowerOffChecked>& checked) {
    pack.number(checked.member);
    pack.number(checked.power_index);
    pack.length(checked.silence);
    member_ids(pack, checked.heard);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ConfirmationRevoked>& withdrawn) {
    pack.number(withdrawn.member);
    pack.number(withdrawn.condemnation);
    pack.text(withdrawn.user, name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LevelSet>& set) {
    pack.number(set.level);
    pack.text(set.version, version_name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<AddressSet>& set) {
    pack.number(set.member);
    pack.number(set.address.path);
    pack.text(set.address.address, address_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<NoChange>& said) {
    pack.word(said.outcome, entry_refusals);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<UnfencingBegun>& begun) {
    pack.number(begun.member);
    pack.number(begun.incarnation);
    pack.text(begun.device, fence_name_bytes_max);
    pack.number(begun.applied);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<OrderEnded>& ended) {
    pack.number(ended.member);
    pack.number(ended.begun);
    pack.length(ended.waited);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<HoldSet>& set) {
    pack.number(set.member);
    pack.number(set.condemnation);
    pack.word(set.hold, holds);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<EnforcementSet>& set) {
    pack.number(set.member);
    pack.number(set.incarnation);
    pack.number(set.armed_index);
    pack.word(set.enforcement, enforcements);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PowerReported>& seen) {
    pack.number(seen.member);
    pack.number(seen.incarnation);
    fields(pack, seen.device);
    pack.word(seen.is_on, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<RecoveryPolicySet>& set) {
    fields(pack, set.policy);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Notified>& sent) {
    pack.text(sent.target, name_bytes_max);
    pack.long_text(sent.topics, notify_text_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PowerOnSet>& set) {
    pack.number(set.member);
    fields(pack, set.step);
    pack.number(set.wall_seconds);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ShutdownSet>& set) {
    pack.number(set.member);
    pack.number(set.incarnation);
    pack.word(set.shuts_down, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<HardwareReported>& seen) {
    pack.number(seen.member);
    pack.number(seen.incarnation);
    pack.number(seen.hardware);
    pack.number(seen.bmc);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DevicesContradicted>& entry) {
    pack.number(entry.member);
    pack.number(entry.incarnation);
    pack.number(entry.configuration);
    pack.list(entry.devices, fence_levels_max * fence_parts_max,
              [&](auto& device) { pack.text(device, fence_name_bytes_max); });
    pack.word(entry.evidence, word_count<Contradiction::Evidence>());
    pack.must(entry.evidence != Contradiction::Evidence::other_silent);
    pack.number(entry.reported);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DevicesConfirmed>& confirmed) {
    pack.number(confirmed.member);
    pack.text(confirmed.user, name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ContradictionEnded>& ended) {
    pack.number(ended.member);
    pack.text(ended.device, fence_name_bytes_max);
    pack.number(ended.index);
    pack.number(ended.reported);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<RemovedMachineOff>& off) {
    pack.number(off.member);
    pack.word(off.receipt, receipts);
    pack.length(off.waited);
    pack.text(off.user, name_bytes_max);
}

template <typename Pack>
void envelope(Pack& pack, typename Pack::template Of<ClusterEntry>& entry) {
    pack.number(entry.request);
    pack.number(entry.asked_by);
    pack.number(entry.wall_seconds);
    if (pack.level() >= 3) pack.number(entry.asked_after);
}

}  // namespace inquest::wire
