#include "heartbeat/core/cluster/recovery_rules.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest {
namespace {

/// Below cluster level 4, a fence device that fails gets the next such order after this time.
constexpr Duration storage_fence_pause = std::chrono::minutes(10);

MoveBudget pause_after_failure(const GuardedVm& vm, MoveCause cause, std::int64_t wall_seconds) {
    bool pauses = false;
    for (const AutomaticMove& move : vm.automatic_moves) {
        if (move.cause != cause) continue;
        pauses = vm.owner && vm.owner->member == move.from &&
                 are_within(move.wall_seconds, wall_seconds, failed_move_pause);
    }
    return pauses ? MoveBudget::pausing : MoveBudget::available;
}

/// Returns the last move for a lost uplink or an evacuation if it has failed, or else end().
/// The guest needs a retry, so that move uses no budget, and the next one replaces its record.
/// Below cluster level 4 the ledger lists no failed targets, and every move counts.
auto failed_try(const GuardedVm& vm, MoveCause cause) {
    const std::vector<AutomaticMove>& moves = vm.automatic_moves;
    if (cause != MoveCause::network && cause != MoveCause::evacuation) return moves.end();
    const auto last = std::ranges::find(moves.rbegin(), moves.rend(), cause, &AutomaticMove::cause);
    const bool has_failed = last != moves.rend() && vm.owner && vm.owner->member == last->from &&
                            std::ranges::count(vm.failed_targets, last->to) > 0;
    return has_failed ? std::prev(last.base()) : moves.end();
}

}  // namespace

bool are_within(std::int64_t wall_seconds, std::int64_t other, Duration window) {
    const auto [early, late] = std::minmax(wall_seconds, other);
    const auto apart = static_cast<std::uint64_t>(late) - static_cast<std::uint64_t>(early);
    return std::cmp_less(apart, window / std::chrono::seconds(1));
}

MoveBudget move_budget(const GuardedVm& vm, MoveCause cause, std::int64_t wall_seconds) {
    std::size_t used = 0;
    const auto failed = failed_try(vm, cause);
    for (auto move = vm.automatic_moves.begin(); move != vm.automatic_moves.end(); ++move) {
        if (move->cause != cause || move == failed) continue;
        used += are_within(move->wall_seconds, wall_seconds, move_budget_window) ? 1U : 0U;
    }
    if (used >= automatic_moves_max) return MoveBudget::spent;
    return pause_after_failure(vm, cause, wall_seconds);
}

MoveBudget move_budget(const ClusterState& state, const GuardedVm& vm, MoveCause cause,
                       std::int64_t wall_seconds) {
    const bool is_unlimited = state.level >= 4 && cause == MoveCause::storage;
    return is_unlimited ? pause_after_failure(vm, cause, wall_seconds)
                        : move_budget(vm, cause, wall_seconds);
}

EntryRefusal set_recovery_policy(ClusterState& state, const RecoveryPolicySet& entry) {
    const Duration timeout = entry.policy.storage_timeout;
    if (timeout < storage_timeout_min || timeout > storage_timeout_max)
        return EntryRefusal::malformed;
    std::vector<std::string> named = entry.policy.migration_exclude;
    if (!entry.policy.migration_path.empty()) named.push_back(entry.policy.migration_path);
    const auto are_ip_paths = [&](const std::vector<std::string>& names) {
        return std::ranges::all_of(names, [&](const std::string& name) {
            const auto path = std::ranges::find(state.paths, name, &AgreedPath::name);
            return path != state.paths.end() && is_ip(path->kind) &&
                   std::ranges::count(names, name) == 1;
        });
    };
    if (!are_ip_paths(named) || !are_ip_paths(entry.policy.detour_over))
        return EntryRefusal::malformed;
    return std::exchange(state.recovery, entry.policy) == entry.policy ? EntryRefusal::already
                                                                       : EntryRefusal::none;
}

EntryRefusal order_move(ClusterState& state, const VmMoveOrdered& entry) {
    const AutomaticMove& move = entry.move;
    GuardedVm* vm = state.vms.vm(entry.uuid);
    if (vm == nullptr) return EntryRefusal::no_vm;
    if (move.cause == MoveCause::request || move.from == move.to) return EntryRefusal::malformed;
    if (entry.may_restart &&
        (move.cause != MoveCause::network || on_network_loss(state, *vm) != OnNetworkLoss::recover))
        return EntryRefusal::malformed;
    if (state.armed == Armed::no) return EntryRefusal::not_armed;
    if (vm->target_role != TargetRole::running) return EntryRefusal::target_stopped;
    if (!is_owned(state, *vm) || vm->owner->member != move.from || vm->epoch != entry.epoch)
        return EntryRefusal::not_owner;
    const AgreedMember* owner = state.member(move.from);
    if (owner == nullptr || owner->condemnation) return EntryRefusal::condemned;
    if (is_exempt_from_fencing(state, *owner)) return EntryRefusal::in_maintenance;
    if (vm->destination != no_member_id) return EntryRefusal::moving;
    if (move_budget(state, *vm, move.cause, move.wall_seconds) != MoveBudget::available)
        return EntryRefusal::too_soon;
    if (const EntryRefusal refusal = check_owner(state, *vm, move.to);
        refusal != EntryRefusal::none)
        return refusal;
    vm->destination = move.to;
    vm->move = {.index = state.index,
                .is_live_only = move.cause != MoveCause::storage && !entry.may_restart,
                .cause = move.cause};
    vm->failed_move.reset();
    vm->last_stop.clear();
    std::vector<AutomaticMove>& moves = vm->automatic_moves;
    if (const auto failed = failed_try(*vm, move.cause); failed != moves.end()) moves.erase(failed);
    if (std::cmp_greater_equal(std::ranges::count(moves, move.cause, &AutomaticMove::cause),
                               automatic_moves_max))
        moves.erase(std::ranges::find(moves, move.cause, &AutomaticMove::cause));
    moves.push_back(move);
    return EntryRefusal::none;
}

Condemned lost_storage_condemnation(const ClusterState& state, const AgreedMember& member,
                                    std::int64_t wall_seconds) {
    return {.member = member.id,
            .incarnation = member.incarnation,
            .wall_seconds = wall_seconds,
            .user = state.level >= 4 ? "" : member.name,
            .cause = Cause::lost_storage};
}

bool are_storage_fences_limited(const ClusterState& state, const AgreedMember& member,
                                std::int64_t wall_seconds) {
    const auto is_earlier = [&](const AgreedMember& other) {
        return other.condemnation && other.condemnation->cause == Cause::lost_storage &&
               (!member.condemnation || other.condemnation->index < member.condemnation->index) &&
               are_within(other.condemnation->wall_seconds, wall_seconds, state.storm.window);
    };
    const auto is_recent = [&](const RecentFence& fence) {
        return state.level >= 4 && are_within(fence.wall_seconds, wall_seconds, state.storm.window);
    };
    const auto for_storage = std::ranges::count_if(state.members, is_earlier);
    return for_storage > 0 &&
           for_storage + std::ranges::count_if(state.fences, is_recent) >= state.storm.limit;
}

EntryRefusal check_lost_storage(const ClusterState& state, const Condemned& entry) {
    const AgreedMember& member = *state.member(entry.member);
    if (entry != lost_storage_condemnation(state, member, entry.wall_seconds))
        return EntryRefusal::malformed;
    if (state.armed == Armed::no) return EntryRefusal::not_armed;
    if (member.condemnation) return EntryRefusal::condemned;
    if (is_exempt_from_fencing(state, member)) return EntryRefusal::in_maintenance;
    if (!owns_any(state, member.id)) return EntryRefusal::not_owner;
    if (state.level >= 4) return EntryRefusal::none;
    if (check_fence_devices(member) != EntryRefusal::none) return EntryRefusal::no_fence_device;
    if (!member.failures.empty() &&
        are_within(member.failures.back(), entry.wall_seconds, storage_fence_pause))
        return EntryRefusal::too_soon;
    return is_storm_active(state, 0, entry.wall_seconds, std::nullopt) ? EntryRefusal::storm
                                                                       : EntryRefusal::none;
}

}  // namespace inquest
