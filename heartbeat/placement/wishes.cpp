#include "heartbeat/placement/wishes.hpp"

#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/recovery.hpp"
#include "heartbeat/placement/remedy.hpp"

#include <algorithm>
#include <map>

namespace inquest::placement {
namespace {

/// The VMs that stay together; one VM if it has no such group. All should run.
using Party = std::vector<const GuardedVm*>;

/// Smaller is better.
std::ptrdiff_t preference_of(const GuardedVm& vm, MemberId member) {
    const std::vector<MemberId> prefer = service_options(vm.settings).prefer;
    return std::ranges::find(prefer, member) - prefer.begin();
}

std::vector<MemberId> preferred_to(const GuardedVm& vm, MemberId owner) {
    std::vector<MemberId> prefer = service_options(vm.settings).prefer;
    prefer.erase(std::ranges::find(prefer, owner), prefer.end());
    return prefer;
}

/// The targets that a VM of the party has failed to reach go to the end.
std::vector<MemberId> failed_last(const std::vector<MemberId>& targets, const Party& party,
                                  std::int64_t wall_seconds) {
    std::multimap<std::ptrdiff_t, MemberId> ranked;
    for (const MemberId target : targets) {
        std::ptrdiff_t rank = 0;
        for (const GuardedVm* vm : party)
            rank = std::max(rank, recent_failure_rank(*vm, target, wall_seconds));
        ranked.emplace(rank, target);
    }
    std::vector<MemberId> ordered;
    ordered.reserve(ranked.size());
    for (const auto& [rank, target] : ranked) ordered.push_back(target);
    return ordered;
}

bool fails_back(const GuardedVm& vm) {
    return service_options(vm.settings).failback && !vm.is_placed_by_hand;
}

std::vector<Party> parties_of(const ClusterState& state) {
    std::vector<Party> all;
    std::map<std::string, Party> groups;
    for (const GuardedVm& vm : state.vms.list) {
        if (vm.target_role != TargetRole::running) continue;
        const ServiceOptions wishes = service_options(vm.settings);
        if (!wishes.together.empty())
            groups[wishes.together].push_back(&vm);
        else if (wishes.failback)
            all.push_back({&vm});
    }
    for (auto& [name, party] : groups) all.push_back(std::move(party));
    return all;
}

class WishPlanner {
 public:
    WishPlanner(const ClusterState& state, const Hosts& hosts, std::int64_t wall_seconds)
        : state_(state), hosts_(hosts), wall_(wall_seconds) {}

    std::optional<VmMoveOrdered> next_for(Party party) {
        const bool is_settled = std::ranges::all_of(party, [&](const GuardedVm* vm) {
            return is_owned(state_, *vm) && vm->destination == no_member_id;
        });
        if (!is_settled) return std::nullopt;
        // The VM that has moved last leads: a person or a fault has put it there.
        std::ranges::sort(party, std::greater<>(),
                          [](const GuardedVm* vm) { return vm->owner->index; });
        const MemberId lead = party.front()->owner->member;
        if (std::ranges::all_of(party, [&](const auto* vm) { return vm->owner->member == lead; }))
            return failback(party, lead);
        std::vector<MemberId> places;
        for (const GuardedVm* vm : party) {
            places.push_back(vm->owner->member);
            if (vm->is_placed_by_hand) break;
        }
        for (const MemberId to : failed_last(places, party, wall_)) {
            if (auto move = gather(party, to, MoveCause::affinity)) return move;
        }
        return std::nullopt;
    }

 private:
    const Scheduler& scheduler() {
        if (!scheduler_) scheduler_.emplace(state_, hosts_);
        return *scheduler_;
    }

    std::optional<VmMoveOrdered> failback(const Party& party, MemberId owner) {
        if (std::ranges::any_of(party, &GuardedVm::is_placed_by_hand)) return std::nullopt;
        for (const GuardedVm* vm : party) {
            if (!fails_back(*vm)) continue;
            for (const MemberId to : failed_last(preferred_to(*vm, owner), party, wall_)) {
                const bool suits_all = std::ranges::all_of(party, [&](const GuardedVm* other) {
                    return !fails_back(*other) ||
                           preference_of(*other, to) <= preference_of(*other, owner);
                });
                if (!suits_all || !has_proven_itself(to)) continue;
                Party order = party;
                std::iter_swap(order.begin(), std::ranges::find(order, vm));
                if (auto move = gather(order, to, MoveCause::failback)) return move;
            }
        }
        return std::nullopt;
    }

    bool has_proven_itself(MemberId id) const {
        const auto host = std::ranges::find(hosts_, id, &Host::member);
        const AgreedMember* member = state_.member(id);
        if (host == hosts_.end() || member == nullptr) return false;
        const auto failures = std::ranges::count_if(member->failures, [&](std::int64_t when) {
            return are_within(when, wall_, power_on_window);
        });
        // A watchdog boots its host again however often that fails.
        if (failures >= 2) return false;
        const bool has_failed = failures > 0;
        return host->ready_for >= (has_failed ? failback_wait_after_failure : failback_wait);
    }

    /// A link or a storage that comes and goes must not use up the moves that the VM needs, and a
    /// group of which one VM cannot follow must not move to and fro.
    bool may_return_to(const GuardedVm& vm, MemberId to) const {
        const auto was_restart = [&](const AutomaticMove& move) {
            return move.cause == MoveCause::storage && move.from == to &&
                   are_within(move.wall_seconds, wall_, power_on_window);
        };
        if (std::ranges::count_if(vm.automatic_moves, was_restart) >= 2) return false;
        return std::ranges::none_of(vm.automatic_moves, [&](const AutomaticMove& move) {
            const Duration wait = move.cause == MoveCause::affinity ? move_budget_window
                                                                    : failback_wait_after_failure;
            return move.from == to && (are_within(move.wall_seconds, wall_, wait) ||
                                       move_budget(vm, move.cause, wall_) == MoveBudget::spent);
        });
    }

    bool may_migrate(const Scheduler& room, const GuardedVm& vm, MemberId to,
                     MoveCause cause) const {
        const MemberId from = vm.owner->member;
        const Host* source = room.host(from);
        const bool runs = source != nullptr && source->resources.ready &&
                          source->resources.as_of >= vm.owner->index &&
                          !source->resources.starting_priority && shall_run_at(vm, from) &&
                          !is_exempt_from_fencing(state_, *state_.member(from));
        const bool has_disks = room.finding(from, vm, Finding::Kind::storage_failed) == nullptr &&
                               room.finding(from, vm, Finding::Kind::storage_hung) == nullptr;
        return runs && has_disks && move_budget(vm, cause, wall_) == MoveBudget::available &&
               may_return_to(vm, to) && room.fits(vm, to, Purpose::automatic) &&
               room.is_proven_for(vm, to) && room.restart_reason(vm, to).empty() &&
               (cause == MoveCause::affinity ||
                room.spread_conflicts(vm, to) <= room.spread_conflicts(vm, from));
    }

    /// The first move that brings the party to that member, if all of it can follow.
    std::optional<VmMoveOrdered> gather(const Party& party, MemberId to, MoveCause cause) {
        if (scheduler().host(to) == nullptr) return std::nullopt;
        Scheduler room = scheduler();
        std::optional<VmMoveOrdered> first;
        for (const GuardedVm* vm : party) {
            const MemberId from = vm->owner->member;
            if (from == to) continue;
            if (!may_migrate(room, *vm, to, cause)) return std::nullopt;
            room.reserve(*vm, to);
            if (!first) first = VmMoveOrdered{vm->uuid, vm->epoch, {cause, from, to, wall_}};
        }
        return first && may_begin_migration(state_, first->move.from) ? first : std::nullopt;
    }

    const ClusterState& state_;
    const Hosts& hosts_;
    std::int64_t wall_;
    std::optional<Scheduler> scheduler_;
};

}  // namespace

std::optional<VmMoveOrdered> plan_wishes(const ClusterState& state, const Hosts& hosts,
                                         std::int64_t wall_seconds) {
    if (state.armed == Armed::no) return std::nullopt;
    WishPlanner planner(state, hosts, wall_seconds);
    for (Party& party : parties_of(state)) {
        if (auto move = planner.next_for(std::move(party))) return move;
    }
    return std::nullopt;
}

}  // namespace inquest::placement
