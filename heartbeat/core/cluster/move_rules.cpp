#include "heartbeat/core/cluster/move_rules.hpp"

#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <utility>

namespace inquest {
namespace {

/// True if the node that a drain has chosen has shut down too, before the VM arrived there.
bool is_drain_overtaken(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* destination = state.member(vm.destination);
    return vm.move.is_drain && !vm.owner && !vm.last_migration && destination != nullptr &&
           destination->departure != Departure::none;
}

}  // namespace

std::ptrdiff_t failure_rank(const GuardedVm& vm, MemberId target) {
    const auto found = std::ranges::find(vm.failed_targets, target);
    if (found != vm.failed_targets.end()) return found - vm.failed_targets.begin() + 1;
    const bool is_last = vm.failed_move && vm.failed_move->to == target &&
                         vm.failed_move->cause != FailedMove::Cause::cancelled;
    return is_last ? 1 : 0;
}

void end_move(const ClusterState& state, GuardedVm& vm, FailedMove::Cause cause, std::string why) {
    std::erase_if(vm.failed_targets, [&](MemberId target) {
        return target == vm.destination || state.member(target) == nullptr;
    });
    if (state.level >= 4 && !vm.move.is_cancelled) vm.failed_targets.push_back(vm.destination);
    vm.failed_move = FailedMove{std::exchange(vm.destination, no_member_id), cause, std::move(why)};
    vm.move = {};
    if (vm.home == vm.owner->member) vm.home = no_member_id;
}

bool is_move_under_way(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner =
        may_be_migrating(state, vm) ? state.member(vm.owner->member) : nullptr;
    return state.level >= 3 && owner != nullptr && !owner->condemnation;
}

EntryRefusal change_move(GuardedVm& vm, const VmTargetSet& entry) {
    if (entry.is_external) return EntryRefusal::moving;
    const VmMove before = vm.move;
    if (entry.destination == no_member_id || entry.destination == vm.owner->member)
        vm.move.is_cancelled = true;
    else if (entry.destination == vm.destination && !vm.move.is_cancelled)
        vm.move.is_live_only = entry.is_live_only;
    else
        return EntryRefusal::moving;
    return vm.move == before ? EntryRefusal::already : EntryRefusal::none;
}

EntryRefusal fail_move(ClusterState& state, const VmMoveFailed& entry) {
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return EntryRefusal::no_vm;
    if (!is_from_owner(*vm, entry)) return EntryRefusal::not_owner;
    if (entry.why.size() > vm_failure_why_bytes_max) return EntryRefusal::malformed;
    if (vm->destination == no_member_id || vm->move.index != entry.move)
        return EntryRefusal::already;
    end_move(state, *vm, entry.cause, entry.why);
    return EntryRefusal::none;
}

void forget_migrations_to(ClusterState& state, MemberId member) {
    for (GuardedVm& vm : state.vms.list) {
        if (vm.last_migration && vm.last_migration->member == member && !vm.owner)
            vm.last_migration.reset();
        if (is_drain_overtaken(state, vm)) {
            vm.destination = no_member_id;
            vm.move = {};
        }
        // The move has become an ordinary start, which keeps the order of `--after`.
        if (state.level >= 4 && vm.destination == member && !vm.owner) vm.move = {};
    }
}

void end_moves_to(ClusterState& state, const AgreedMember& member) {
    forget_migrations_to(state, member.id);
    for (GuardedVm& vm : state.vms.list) {
        if (vm.destination != member.id) continue;
        if (state.level >= 3 && vm.owner)
            end_move(state, vm, FailedMove::Cause::error, member.name + " was lost");
        vm.destination = no_member_id;
    }
}

}  // namespace inquest
