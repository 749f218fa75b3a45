#include "heartbeat/placement/plans.hpp"

#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/core/settings/patience.hpp"
#include "heartbeat/placement/platform_order.hpp"
#include "heartbeat/placement/return_wait.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <algorithm>
#include <tuple>

namespace inquest::placement {
namespace {

/// A guest that has migrated stays paused until its destination owns it. A start elsewhere costs
/// its memory, so the planner waits at least this long for the destination.
constexpr Duration destination_timeout = std::chrono::seconds(10);
/// It waits longer for a destination that it hears, and whose guard or hypervisor is away.
constexpr Duration destination_recovery_timeout = std::chrono::seconds(60);

/// The VMs that should run and match `is_chosen`, the highest priority first.
template <typename IsChosen>
std::vector<const GuardedVm*> by_priority(const ClusterState& state, IsChosen is_chosen) {
    std::vector<const GuardedVm*> all;
    for (const GuardedVm& vm : state.vms.list) {
        if (vm.target_role == TargetRole::running && is_chosen(vm)) all.push_back(&vm);
    }
    std::sort(all.begin(), all.end(), [](const GuardedVm* a, const GuardedVm* b) {
        return std::forward_as_tuple(b->settings.priority, platform_order(*a), a->name) <
               std::forward_as_tuple(a->settings.priority, platform_order(*b), b->name);
    });
    return all;
}

/// A blocker that depends only on the VM, and not on any node.
std::optional<VmBlocker> own_blocker_of(const ClusterState& state, const GuardedVm& vm,
                                        std::int64_t wall_seconds) {
    if (is_owned(state, vm)) return VmBlocker::owner_not_fenced;
    if (!may_be_placed(state, vm)) return VmBlocker::not_armed;
    if (has_given_up(vm)) return VmBlocker::given_up;
    const VmFailure* last = last_counted_failure(vm);
    // A guest that has migrated needs no start, and stays paused until it has its owner.
    const bool has_migrated = vm.last_migration && vm.last_migration->epoch == vm.epoch;
    const bool is_on_member = has_migrated && state.member(vm.last_migration->member) != nullptr;
    if (!is_on_member && wait_after_recovery(state)) return VmBlocker::owner_not_fenced;
    if (last == nullptr || has_migrated) return std::nullopt;
    // A clock that was set back does not prolong the pause.
    const std::int64_t elapsed = wall_seconds - last->wall_seconds;
    const std::int64_t pause = restart_backoff(recent_failures(vm)) / std::chrono::seconds(1);
    if (elapsed >= 0 && elapsed < pause) return VmBlocker::backing_off;
    return std::nullopt;
}

/// An owner that is not condemned starts the VM by itself.
bool has_healthy_owner(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    return is_owned(state, vm) && owner != nullptr && !owner->condemnation;
}

/// True if the VM has migrated to a node that is not ready now, but was a moment ago.
bool awaits_destination(const ClusterState& state, const GuardedVm& vm, const Hosts& hosts) {
    if (!vm.last_migration || vm.last_migration->epoch != vm.epoch) return false;
    const auto destination = std::ranges::find(hosts, vm.last_migration->member, &Host::member);
    const bool is_away =
        destination != hosts.end() && !(destination->is_heard() && destination->resources.ready);
    if (!is_away) return false;
    const bool is_restart_requested = vm.is_started_by_hand && !vm.move.is_live_only;
    const AgreedMember* member = state.member(destination->member);
    Duration patience = destination_timeout;
    if (member != nullptr && !member->condemnation)
        patience = std::max(patience, move_patience(state.timing.condemn_after));
    const bool may_recover =
        destination->age < patience && !destination->resources.evacuates && !is_restart_requested;
    // A new daemon may never have seen the destination ready: it counts from its own start.
    return std::min(destination->since_ready, destination->watched_for) <
           (may_recover ? std::max(destination_recovery_timeout, patience) : destination_timeout);
}

VmBlocker blocker_of(const Obstacle& obstacle) {
    if (obstacle.kind == Obstacle::Kind::group) return VmBlocker::group;
    const bool is_memory =
        obstacle.kind == Obstacle::Kind::memory || obstacle.kind == Obstacle::Kind::overcommit;
    return is_memory ? VmBlocker::no_memory : VmBlocker::no_node;
}

struct Choice {
    MemberId member = no_member_id;
    VmBlocker blocker = VmBlocker::no_node;  ///< the mildest blocker of any node
};

/// A finding may be wrong or outdated. So if no node fits, the VM is tried on one that only lacks a
/// bridge, a disk or a secret. After a failed start that node backs off
/// (Finding::Kind::backing_off), which limits the rate of such tries.
Choice choose(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm) {
    const Purpose purpose = vm.is_started_by_hand ? Purpose::requested : Purpose::automatic;
    const MemberId holder = scheduler.holder_of_copy(vm);
    std::vector<MemberId> fitting;
    std::vector<MemberId> overcommitted;
    std::vector<MemberId> doubtful;
    VmBlocker blocker = VmBlocker::no_node;
    for (const AgreedMember& member : state.members) {
        if (holder != no_member_id && member.id != holder) continue;
        Obstacles obstacles = scheduler.obstacles(vm, member.id);
        const bool is_missing = std::erase_if(obstacles, [](const Obstacle& one) {
                                    return one.kind == Obstacle::Kind::missing;
                                }) > 0;
        if (const Obstacle* block = first_block(obstacles, purpose))
            blocker = std::max(blocker, blocker_of(*block));
        else if (!obstacles.empty() && obstacles.back().kind == Obstacle::Kind::busy)
            blocker = is_missing ? blocker : VmBlocker::nodes_busy;
        else
            (is_missing          ? doubtful
             : obstacles.empty() ? fitting
                                 : overcommitted)
                .push_back(member.id);
    }
    if (fitting.empty() && blocker == VmBlocker::nodes_busy) return {no_member_id, blocker};
    for (const std::vector<MemberId>* candidates : {&fitting, &overcommitted, &doubtful}) {
        if (!candidates->empty()) return {scheduler.best(vm, *candidates), VmBlocker::none};
    }
    if (blocker == VmBlocker::no_node && memory_node(state, vm) != no_member_id)
        return {no_member_id, VmBlocker::saved_memory};
    return {no_member_id, vm.drift.what == VmDrift::What::none || blocker != VmBlocker::no_node
                              ? blocker
                              : VmBlocker::drifted};
}

/// Whether the VMs can run on where they are.
enum class MayStay : bool { no, yes };

/// Reserves resources for each of these VMs in turn. A VM that may stay gives up no uplink.
std::vector<Move> moves_of(Scheduler scheduler, const std::vector<const GuardedVm*>& vms,
                           MayStay may_stay, Transfer transfer, MemberId only = no_member_id) {
    std::vector<Move> moves;
    for (const GuardedVm* vm : vms) {
        std::vector<MemberId> nodes = scheduler.destinations(*vm, transfer);
        std::erase_if(nodes, [&](MemberId node) { return only != no_member_id && node != only; });
        const std::size_t without_uplink = std::erase_if(nodes, [&](MemberId node) {
            return may_stay == MayStay::yes && node != vm->destination &&
                   scheduler.would_lose_uplink(*vm, node);
        });
        Move move{vm->uuid, vm->owner->member, scheduler.best(*vm, nodes), ""};
        if (move.to == no_member_id) {
            move.stays_for_uplink = without_uplink > 0;
        } else {
            scheduler.reserve(*vm, move.to);
            move.restart_reason = scheduler.restart_reason(*vm, move.to);
        }
        moves.push_back(move);
    }
    return moves;
}

}  // namespace

std::vector<const GuardedVm*> vms_of(const ClusterState& state, MemberId member) {
    return by_priority(state, [&](const GuardedVm& vm) {
        return is_owned(state, vm) && vm.owner->member == member && !vm.is_claimed &&
               !keeps_sleeping(state, vm);
    });
}

Duration restart_backoff(std::size_t failures) {
    constexpr Duration first = std::chrono::seconds(30);
    constexpr Duration longest = std::chrono::minutes(5);
    if (failures < 2) return Duration::zero();
    Duration pause = first;
    for (std::size_t i = 2; i < failures && pause < longest; ++i) pause *= 2;
    return std::min(pause, longest);
}

VmPlan plan_vms(const ClusterState& state, const Hosts& hosts, std::int64_t wall_seconds,
                const std::set<VmUuid>& overdue) {
    VmPlan plan;
    std::optional<Scheduler> scheduler;  // most calls find no VM to place
    std::vector<const GuardedVm*> turns;
    std::optional<std::uint16_t> placed_priority;
    const auto waits = [&](const GuardedVm& vm) { return !has_healthy_owner(state, vm); };
    for (const GuardedVm* vm : by_priority(state, waits)) {
        auto blocker = own_blocker_of(state, *vm, wall_seconds);
        if (!blocker && awaits_destination(state, *vm, hosts))
            blocker = VmBlocker::awaits_destination;
        if (blocker) {
            plan.waiting.push_back({vm->uuid, *blocker});
            continue;
        }
        if (!scheduler) turns = unfinished_turns(state, scheduler.emplace(state, hosts), overdue);
        // A guest that has migrated is paused until it has its owner, and waits for no other VM.
        const MemberId holder = scheduler->holder_of_copy(*vm);
        const bool is_start = holder == no_member_id;
        auto awaited = awaited_dependencies(state, *scheduler, *vm);
        std::erase_if(awaited, [&](const GuardedVm* other) {
            return stays_without_storage(state, hosts, *vm, *other, wall_seconds);
        });
        const bool is_early = is_start && !missing_dependencies(state, *scheduler, *vm).empty();
        if (is_start && !awaited.empty() && !overdue.contains(vm->uuid)) {
            plan.waiting.push_back({vm->uuid, VmBlocker::awaits_order, awaited.front()->uuid});
            // It keeps its room from lower priorities, but not from the VMs that it waits for.
            const bool is_next = std::ranges::all_of(
                awaited, [&](const GuardedVm* other) { return has_healthy_owner(state, *other); });
            const MemberId room = is_next ? choose(state, *scheduler, *vm).member : no_member_id;
            if (room != no_member_id) scheduler->reserve(*vm, room);
            continue;
        }
        const Choice choice = choose(state, *scheduler, *vm);
        plan.waiting.push_back({vm->uuid, choice.blocker});
        if (choice.member == no_member_id) continue;
        if (is_start && awaits_storage(state, *scheduler, *vm, choice.member)) {
            plan.waiting.back().blocker = VmBlocker::no_node;
            continue;
        }
        if (const GuardedVm* first =
                is_start ? awaited_turn(state, turns, *scheduler, *vm) : nullptr) {
            plan.waiting.back() = {vm->uuid, VmBlocker::awaits_order, first->uuid};
            scheduler->keep_room(*vm, choice.member);
            continue;
        }
        const std::uint16_t priority = vm->settings.priority;
        if (is_start && (placed_priority > priority || scheduler->is_starting_above(priority)))
            plan.waiting.back().blocker = VmBlocker::higher_priority;
        else if (is_start && awaits_last_node(state, hosts, *scheduler, *vm, choice.member))
            plan.waiting.back().blocker = VmBlocker::awaits_last_node;
        else if (!plan.next)
            plan.next = VmAssigned{
                vm->uuid,      choice.member,           state.member(choice.member)->incarnation,
                vm->epoch + 1, holder == choice.member, is_early};
        if (is_start && !placed_priority) placed_priority = priority;
        // A VM that is to return must not take the room of those that return to the chosen node.
        if (plan.waiting.back().blocker != VmBlocker::awaits_last_node)
            scheduler->reserve(*vm, choice.member);
    }
    return plan;
}

std::vector<Move> plan_drain(const ClusterState& state, const Hosts& hosts, MemberId member) {
    return moves_of(Scheduler(state, hosts), vms_of(state, member), MayStay::yes, Transfer::live);
}

std::vector<Move> plan_return(const ClusterState& state, const Hosts& hosts, MemberId member) {
    const auto is_away = [&](const GuardedVm& vm) {
        return vm.home == member && is_owned(state, vm) && vm.owner->member != member;
    };
    return moves_of(Scheduler(state, hosts), by_priority(state, is_away), MayStay::yes,
                    Transfer::live, member);
}

std::vector<Shortage> capacity(const ClusterState& state, const Hosts& hosts) {
    const Scheduler now(state, hosts);
    std::vector<Shortage> all;
    for (const AgreedMember& lost : state.members) {
        if (now.host(lost.id) == nullptr || !owns_any(state, lost.id)) continue;
        Shortage& shortage = all.emplace_back(Shortage{lost.id, {}});
        for (const Move& move :
             moves_of(now, vms_of(state, lost.id), MayStay::no, Transfer::start)) {
            if (move.to == no_member_id) shortage.unplaced.push_back(move.vm);
        }
    }
    return all;
}

std::vector<VmTargetSet> plan_evacuation(const ClusterState& state, const Hosts& hosts,
                                         MemberId leaving) {
    std::vector<VmTargetSet> all;
    for (const Move& move :
         moves_of(Scheduler(state, hosts), vms_of(state, leaving), MayStay::no, Transfer::live)) {
        if (move.to == no_member_id || !shall_run_at(*state.vms.vm(move.vm), leaving)) continue;
        all.push_back({.uuid = move.vm, .destination = move.to, .from = leaving});
    }
    return all;
}

}  // namespace inquest::placement
