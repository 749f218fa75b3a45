#include "heartbeat/core/cluster/vm_rules.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"

#include <algorithm>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

Refusal set_owner(ClusterState& state, GuardedVm& vm, MemberId id, Incarnation incarnation,
                  HasCopy has_copy = HasCopy::no) {
    if (!may_be_placed(state, vm)) return Refusal::not_armed;
    const Refusal refusal = check_owner(state, vm, id, has_copy);
    if (refusal != Refusal::none) return refusal;
    const AgreedMember* member = state.member(id);
    if (member->incarnation != incarnation) return Refusal::old_incarnation;
    begin_ownership(state, vm, {id, incarnation, member->boot_tag});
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

bool uses_health_budget(const VmFailure& failure) {
    return failure.what == VmFailure::What::unhealthy && !failure.uses_restart;
}

/// Only the newest report of a kind that uses no restart is kept, so that such reports push no
/// failure out of the list. Neither budget pushes out the records of the other.
void make_room(std::vector<VmFailure>& failures, const VmFailure& failure) {
    const auto for_health =
        static_cast<std::size_t>(std::ranges::count_if(failures, uses_health_budget));
    if (uses_health_budget(failure)) {
        if (for_health >= health_restarts_max)
            failures.erase(std::ranges::find_if(failures, uses_health_budget));
        return;
    }
    std::erase_if(failures, [&](const VmFailure& old) {
        const bool is_elsewhere = is_failed_start(old.what) && old.member != failure.member;
        return !old.uses_restart && old.what == failure.what && !is_elsewhere;
    });
    if (failures.size() - for_health < vm_failures_max) return;
    const auto spare = std::ranges::find_if(failures, [](const VmFailure& old) {
        return !old.uses_restart && !uses_health_budget(old);
    });
    failures.erase(spare == failures.end() ? std::ranges::find_if_not(failures, uses_health_budget)
                                           : spare);
}

/// An owner asks again after a restart or a timeout, and its first request may still commit.
bool is_recorded(const GuardedVm& vm, const VmFailed& entry) {
    return std::ranges::any_of(vm.failures, [&](const VmFailure& old) {
        return old.what == entry.what && old.epoch == entry.epoch &&
               old.wall_seconds == entry.wall_seconds;
    });
}

void record(std::vector<VmFailure>& failures, VmFailure failure) {
    make_room(failures, failure);
    failures.push_back(std::move(failure));
    if (failures.size() > vm_failure_reasons_kept)
        failures[failures.size() - vm_failure_reasons_kept - 1].why.clear();
}

/// A request to run a VM clears its failures, like Pacemaker's `crm_resource --cleanup`. A move, or
/// the retry of a failed start, keeps the failed starts on other nodes for the scheduler's ranking.
std::vector<VmFailure> failures_after(const ClusterState& state, const GuardedVm& vm,
                                      const VmTargetSet& entry) {
    if (entry.target_role != TargetRole::running) return vm.failures;
    if (state.level < 4 || (entry.destination == no_member_id && !has_failed_to_start(vm)))
        return {};
    std::vector<VmFailure> kept = vm.failures;
    std::erase_if(kept, [&](const VmFailure& failure) {
        return failure.what != VmFailure::What::start_failed ||
               failure.member == entry.destination ||
               (is_owned(state, vm) && failure.member == vm.owner->member);
    });
    for (VmFailure& failure : kept) failure.uses_restart = false;
    return kept;
}

Refusal change_target(const ClusterState& state, GuardedVm* vm, const VmTargetSet& entry) {
    if (entry.from != no_member_id) {
        if (vm->target_role != TargetRole::running) return Refusal::target_stopped;
        if (!is_owned(state, *vm) || vm->owner->member != entry.from) return Refusal::not_owner;
    }
    if (entry.target_role == TargetRole::running && is_move_under_way(state, *vm))
        return change_move(*vm, entry);
    const bool had_drifted = vm->drift.what != VmDrift::What::none;
    // Without the drift mark, a storage fence could free a VM that still runs on other disks.
    if (entry.discard_drift && had_drifted && is_owner_condemned(state, *vm)) return Refusal::owned;
    const bool chooses_disks = entry.discard_drift && (had_drifted || state.level >= 5);
    if (chooses_disks) vm->drift = {};
    if (chooses_disks && state.level >= 5) vm->disks_chosen_at = state.index;
    const bool discards_memory = entry.discards_memory && entry.destination != no_member_id &&
                                 vm->saved_memory && vm->saved_memory->member != entry.destination;
    if (discards_memory) vm->saved_memory.reset();
    const bool is_there = is_owned(state, *vm) && vm->owner->member == entry.destination;
    if (entry.destination != no_member_id && !is_there) {
        if (entry.target_role != TargetRole::running) return Refusal::malformed;
        const Refusal refusal = check_owner(state, *vm, entry.destination);
        if (refusal != Refusal::none) return refusal;
    }
    // A claim ends with a release, after which the start must still know its node.
    const bool outlasts_claim = vm->is_claimed && entry.target_role == TargetRole::running;
    const MemberId destination = is_there && !outlasts_claim ? no_member_id : entry.destination;
    std::vector<VmFailure> failures = failures_after(state, *vm, entry);
    const bool is_retry =
        entry.target_role == TargetRole::running && (failures != vm->failures || chooses_disks);
    const bool is_by_hand = state.level >= 3 && entry.target_role == TargetRole::running &&
                            (!is_owned(state, *vm) || vm->is_claimed);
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
                            .is_drain = entry.from != no_member_id && !entry.is_external,
                            .is_external = entry.is_external}
                   : VmMove{};
    vm->target_role = entry.target_role;
    vm->destination = destination;
    vm->last_stop.clear();
    if (destination != no_member_id) vm->home = home_of(state, *vm);
    vm->failures = std::move(failures);
    return Refusal::none;
}

/// The memory cannot follow a move that began before the save.
void record_save(const ClusterState& state, GuardedVm& vm) {
    vm.saved_memory = SavedMemory{vm.owner->member};
    if (vm.destination != no_member_id)
        end_move(state, vm, FailedMove::Cause::needs_restart, "its saved memory cannot move");
}

void forget_memory(GuardedVm& vm) {
    vm.saved_memory.reset();
    std::erase_if(vm.failures,
                  [](const VmFailure& one) { return one.what == VmFailure::What::saved; });
}

/// The guest runs, so its saved memory is used up. Under a claim a user has started it.
void record_start(GuardedVm& vm) {
    forget_memory(vm);
    if (!std::exchange(vm.is_claimed, false)) return;
    vm.target_role = TargetRole::running;
    vm.stops_with_cluster = false;
    vm.destination = no_member_id;
    vm.move = {};
    vm.failures.clear();
}

/// The QEMU is there or about to be, whether the VM should run or not. The release of the claim
/// leaves a requested start as it was.
Refusal claim(const ClusterState& state, GuardedVm& vm, const VmAssigned& entry) {
    const Refusal refusal = check_owner(state, vm, entry.member, HasCopy::yes);
    if (refusal != Refusal::none) return refusal;
    const AgreedMember* member = state.member(entry.member);
    if (member->incarnation != entry.incarnation) return Refusal::old_incarnation;
    const MemberId destination = vm.destination;
    vm.last_migration.reset();
    begin_ownership(state, vm, {entry.member, entry.incarnation, member->boot_tag});
    vm.destination = destination;
    vm.is_claimed = true;
    return Refusal::none;
}

/// A start or a stop of one VM does; a move does not.
bool overrules_cluster_stop(const GuardedVm& vm, const VmTargetSet& entry) {
    return !entry.is_cluster_stop && entry.from == no_member_id &&
           (entry.destination == no_member_id || vm.target_role == TargetRole::stopped);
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
    return is_boot_fenced(state, *vm.owner, vm);
}

bool is_boot_fenced(const ClusterState& state, const VmOwner& owner, const GuardedVm& vm) {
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
        if (is_co_owner(vm, member)) return !is_boot_fenced(state, vm.co_owner->boot, vm);
        return vm.owner && vm.owner->member == member && is_owned(state, vm);
    });
}

bool is_exempt_from_fencing(const ClusterState& state, const AgreedMember& member) {
    if (member.maintenance == Maintenance::off) return false;
    if (may_run_freed_vms(member) && !member.keeps_vms) return false;
    return state.level < 3 || member.keeps_vms || !owns_any(state, member.id);
}

bool may_be_placed(const ClusterState& state, const GuardedVm& vm) {
    return state.armed == Armed::yes || vm.is_released;
}

void clear_fenced_ownerships(ClusterState& state, MemberId member) {
    for (GuardedVm& vm : state.vms.list) {
        const bool is_its = vm.owner && vm.owner->member == member;
        if (!is_its || !is_owner_fenced(state, vm)) continue;
        note_last_node(state, vm);
        if (vm.saved_memory) vm.saved_memory->is_lost = memory_node(state, vm) == no_member_id;
        vm.is_claimed = false;
        vm.owner.reset();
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
               (vm.owner->member == member || is_co_owner(vm, member));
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
    const MemberId saved_on = memory_node(state, vm);
    const bool resumes = saved_on == id && !is_hibernated(state, vm);
    const bool is_new_here = has_copy == HasCopy::no && !resumes;
    if (is_new_here && awaits_predecessor(state, *member, vm)) return Refusal::predecessor;
    if (is_new_here && member->maintenance == Maintenance::on) return Refusal::in_maintenance;
    if (member->role == Role::witness || (is_new_here && saved_on != id && !is_allowed_on(vm, id)))
        return Refusal::not_allowed;
    // A boot opens no watchdog in a disarmed cluster.
    const bool is_excused = state.armed == Armed::no && member->enforcement != Enforcement::on;
    if (!member->self_fencing && !is_excused) return Refusal::no_self_fencing;
    if (vm.settings.on_isolation == OnIsolation::keep_running &&
        !is_confirmed_by_devices(member->fence))
        return Refusal::unconfirmed;
    const bool reaches_disks = vm.drift.what == VmDrift::What::none || vm.drift.member == id;
    if (!reaches_disks) return Refusal::drifted;
    const bool leaves_memory = is_new_here && saved_on != no_member_id && saved_on != id;
    return leaves_memory ? Refusal::memory_elsewhere : Refusal::none;
}

void begin_ownership(const ClusterState& state, GuardedVm& vm, const VmOwner& boot) {
    const MemberId id = boot.member;
    note_last_node(state, vm);
    if (vm.owner) vm.last_stop.clear();
    if (vm.saved_memory && memory_node(state, vm) != id) forget_memory(vm);
    vm.was_stopped = state.level >= 5 && !vm.owner &&
                     (vm.is_started_by_hand || (vm.was_stopped && has_failed_to_start(vm)));
    vm.is_claimed = false;
    vm.owner = VmOwner{id, boot.incarnation, boot.boot_tag, state.index};
    const auto& migration = vm.last_migration;
    if (!migration || migration->member != id || migration->epoch != vm.epoch) vm.progress.reset();
    ++vm.epoch;
    vm.is_released = false;
    vm.is_started_by_hand = false;
    vm.is_started_early = false;
    vm.is_placed_by_hand = vm.destination == id && vm.move.index != 0 &&
                           vm.move.cause == MoveCause::request && !vm.move.is_drain;
    vm.destination = no_member_id;
    vm.move = {};
    vm.failed_move.reset();
    vm.failed_targets.clear();
    if (vm.home == id) vm.home = no_member_id;
}

EntryRefusal adopt(ClusterState& state, GuardedVm& vm, const VmGuarded::Running& running) {
    const Refusal refusal = set_owner(state, vm, running.member, running.incarnation);
    if (refusal == Refusal::none) vm.target_role = TargetRole::running;
    vm.stops_with_cluster = false;
    vm.last_migration.reset();
    return refusal;
}

EntryRefusal set_target(ClusterState& state, const VmTargetSet& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (entry.is_cluster_stop && !vm->stops_with_cluster) return Refusal::already;
    const bool was_marked =
        overrules_cluster_stop(*vm, entry) && std::exchange(vm->stops_with_cluster, false);
    const Refusal refusal = change_target(state, vm, entry);
    return was_marked && refusal == Refusal::already ? Refusal::none : refusal;
}

EntryRefusal set_cluster_target(ClusterState& state, const ClusterTargetSet& entry) {
    const bool stops = entry.target_role == TargetRole::stopped;
    Refusal outcome = Refusal::already;
    for (GuardedVm& vm : state.vms.list) {
        const bool runs =
            vm.target_role == TargetRole::running && (is_owned(state, vm) || !has_given_up(vm));
        if (vm.stops_with_cluster == stops || (stops && !runs)) continue;
        vm.stops_with_cluster = stops;
        if (vm.target_role == TargetRole::stopped) change_target(state, &vm, {.uuid = vm.uuid});
        outcome = Refusal::none;
    }
    return outcome;
}

EntryRefusal assign_owner(ClusterState& state, const VmAssigned& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (is_owned(state, *vm)) return Refusal::owned;
    if (entry.epoch != vm->epoch + 1) return Refusal::old_epoch;
    if (entry.is_claim) return claim(state, *vm, entry);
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
    note_last_node(state, *vm);
    vm->owner.reset();
    vm->last_stop = entry.how;
    vm->is_released = state.level >= 3;
    vm->is_claimed = false;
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
    if (state.level >= 4 && is_recorded(*vm, entry)) return Refusal::already;
    using What = VmFailure::What;
    const bool uses_restart = state.level < 3 || entry.what == What::start_failed ||
                              entry.what == What::crashed ||
                              (entry.what == What::unhealthy && state.level < 4);
    if (entry.what != What::saved && entry.what != What::undefined && entry.what != What::started)
        vm->progress.reset();
    if (state.level >= 5 && entry.what == What::saved) record_save(state, *vm);
    if (state.level >= 5 && entry.what == What::started) record_start(*vm);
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

EntryRefusal record_progress(ClusterState& state, const VmProgressed& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return Refusal::no_vm;
    if (!is_from_owner(*vm, entry)) return Refusal::not_owner;
    if (vm->progress == entry.progress) return Refusal::already;
    vm->progress = entry.progress;
    return Refusal::none;
}

}  // namespace inquest
