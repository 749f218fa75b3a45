#include "heartbeat/placement/start_order.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/recovery.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <set>

namespace inquest::placement {
namespace {

using Progress = std::optional<StartProgress>;

/// What the VM's owner has just reported. The ledger learns of that a moment later.
Progress reported_progress(const ClusterState& state, const Scheduler& scheduler,
                           const GuardedVm& vm) {
    if (!is_owned(state, vm)) return std::nullopt;
    const MemberId owner = vm.owner->member;
    const Host* host = scheduler.host(owner);
    if (host == nullptr || host->resources.as_of < vm.owner->index ||
        state.member(owner)->condemnation)
        return std::nullopt;
    const Finding* runs = scheduler.finding(owner, vm, Finding::Kind::is_running);
    if (runs == nullptr) return std::nullopt;
    return StartProgress{runs->number,
                         scheduler.finding(owner, vm, Finding::Kind::is_healthy) != nullptr};
}

/// What the ledger knows, unless the guest may have ended with its host.
Progress agreed_progress(const ClusterState& state, const Scheduler& scheduler,
                         const GuardedVm& vm) {
    if (!is_owned(state, vm)) {
        const bool has_migrated = vm.last_migration && vm.last_migration->epoch == vm.epoch;
        return has_migrated ? vm.progress : std::nullopt;
    }
    const AgreedMember* owner = state.member(vm.owner->member);
    const bool lives = owner != nullptr && scheduler.host(owner->id) != nullptr &&
                       !owner->condemnation && owner->incarnation == vm.owner->incarnation;
    return lives ? vm.progress : std::nullopt;
}

bool counts_as_up(const GuardedVm& vm, const Progress& progress, std::optional<Duration> delay) {
    if (!progress || vm.target_role != TargetRole::running) return false;
    if (!delay && !service_options(vm.settings).health.empty()) return progress->is_healthy;
    return std::chrono::seconds(progress->seconds) >= delay.value_or(Duration());
}

/// A node that is silent or lacks a storage may be just booting, as after a power cut.
bool outlasts_a_boot(const Obstacle& obstacle) {
    using Why = Obstacle::Kind;
    if (obstacle.kind == Why::rules)
        return obstacle.refusal != EntryRefusal::old_incarnation &&
               obstacle.refusal != EntryRefusal::no_self_fencing;
    return obstacle.kind == Why::wrong_disk || obstacle.kind == Why::group ||
           obstacle.kind == Why::memory || obstacle.kind == Why::overcommit;
}

/// False if the owner is lost, and only a person can free its VMs.
bool will_start_or_free(const ClusterState& state, const Scheduler& scheduler,
                        const AgreedMember& owner) {
    if (!owner.condemnation && scheduler.host(owner.id) != nullptr) return true;
    const bool is_held = owner.condemnation && owner.condemnation->hold != Hold::none;
    return state.armed == Armed::yes && !is_held && !is_exempt_from_fencing(state, owner);
}

/// Its owner keeps the VM, and repeats a start that a lock refuses.
bool is_locked_out(const Scheduler& scheduler, const GuardedVm& vm) {
    return shall_run_at(vm, vm.owner->member) &&
           scheduler.finding(vm.owner->member, vm, Finding::Kind::backing_off) != nullptr;
}

bool is_on_its_way(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm) {
    if (vm.target_role != TargetRole::running || has_given_up(vm)) return false;
    if (const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr)
        return will_start_or_free(state, scheduler, *owner) &&
               (owner->condemnation || !is_locked_out(scheduler, vm));
    const Purpose purpose = vm.is_started_by_hand ? Purpose::requested : Purpose::automatic;
    const auto may_take_it = [&](const AgreedMember& member) {
        const Obstacles obstacles = scheduler.obstacles(vm, member.id);
        const Obstacle* block = first_block(obstacles, purpose);
        return block == nullptr || !outlasts_a_boot(*block);
    };
    return may_be_placed(state, vm) && std::ranges::any_of(state.members, may_take_it);
}

bool serves_now(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                std::optional<Duration> delay) {
    const Progress now = reported_progress(state, scheduler, vm);
    if (!counts_as_up(vm, now, std::nullopt)) return false;
    for (const auto fault : {Finding::Kind::storage_doubtful, Finding::Kind::storage_failed,
                             Finding::Kind::storage_hung, Finding::Kind::no_uplink}) {
        if (scheduler.finding(vm.owner->member, vm, fault) != nullptr) return false;
    }
    return counts_as_up(vm, now, delay) || counts_as_up(vm, vm.progress, delay);
}

}  // namespace

/// A guest that has lost its storage was down before its move, so it starts as in a failover.
bool restarts_for_move(const Scheduler& scheduler, const GuardedVm& vm) {
    return vm.is_released && vm.move.index != 0 && !vm.is_started_by_hand &&
           vm.move.cause != MoveCause::storage &&
           (vm.move.is_cancelled || scheduler.host(vm.destination) != nullptr);
}

std::vector<const GuardedVm*> dependencies_of(const ClusterState& state, const GuardedVm& vm) {
    std::vector<const GuardedVm*> all;
    for (const VmUuid& uuid : service_options(vm.settings).after) {
        if (const GuardedVm* other = state.vms.vm(uuid)) all.push_back(other);
    }
    return all;
}

std::vector<const GuardedVm*> missing_dependencies(const ClusterState& state,
                                                   const Scheduler& scheduler,
                                                   const GuardedVm& vm) {
    std::vector<const GuardedVm*> all = dependencies_of(state, vm);
    std::erase_if(all, [&](const GuardedVm* other) {
        const std::optional<Duration> delay = service_options(vm.settings).after_delay;
        return counts_as_up(*other, reported_progress(state, scheduler, *other), delay) ||
               counts_as_up(*other, agreed_progress(state, scheduler, *other), delay);
    });
    return all;
}

std::vector<const GuardedVm*> awaited_dependencies(const ClusterState& state,
                                                   const Scheduler& scheduler,
                                                   const GuardedVm& vm) {
    if (restarts_for_move(scheduler, vm)) return {};
    std::vector<const GuardedVm*> all = missing_dependencies(state, scheduler, vm);
    std::erase_if(all,
                  [&](const GuardedVm* other) { return !is_on_its_way(state, scheduler, *other); });
    return all;
}

bool is_coming_up(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                  Duration delay) {
    return !counts_as_up(vm, agreed_progress(state, scheduler, vm), delay) &&
           !counts_as_up(vm, reported_progress(state, scheduler, vm), delay) &&
           is_on_its_way(state, scheduler, vm);
}

bool stays_without_storage(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm,
                           const GuardedVm& needed, std::int64_t wall_seconds) {
    using Outlook = Trouble::Outlook;
    const auto stays = [&](const Trouble& trouble) {
        if (trouble.vm != needed.uuid || trouble.kind != Trouble::Kind::storage ||
            state.member(trouble.owner)->condemnation)
            return false;
        // A storage that both VMs lack returns for both, and then their order matters.
        if (trouble.outlook == Outlook::no_better_node)
            return Scheduler(state, hosts)
                       .finding(trouble.owner, vm, Finding::Kind::storage_doubtful) == nullptr;
        return trouble.outlook != Outlook::moves && trouble.outlook != Outlook::fences;
    };
    return std::ranges::any_of(plan_recovery(state, hosts, wall_seconds).troubles, stays);
}

const GuardedVm* down_dependency(const ClusterState& state, const Scheduler& scheduler,
                                 const GuardedVm& vm) {
    std::set<const GuardedVm*> reached{&vm};
    for (std::deque<const GuardedVm*> open{&vm}; !open.empty(); open.pop_front()) {
        const std::optional<Duration> delay = service_options(open.front()->settings).after_delay;
        for (const GuardedVm* other : dependencies_of(state, *open.front())) {
            if (!serves_now(state, scheduler, *other, delay)) return other;
            if (reached.insert(other).second) open.push_back(other);
        }
    }
    return nullptr;
}

std::vector<const GuardedVm*> order_cycle(const ClusterState& state, const GuardedVm& first,
                                          const std::vector<VmUuid>& after) {
    std::map<const GuardedVm*, const GuardedVm*> reached_from;
    for (std::deque<const GuardedVm*> open{&first}; !open.empty(); open.pop_front()) {
        const GuardedVm* vm = open.front();
        for (const VmUuid& uuid : vm == &first ? after : service_options(vm->settings).after) {
            const GuardedVm* next = state.vms.vm(uuid);
            if (next == nullptr || !reached_from.emplace(next, vm).second) continue;
            open.push_back(next);
            if (next != &first) continue;
            std::vector<const GuardedVm*> cycle{&first};
            for (const GuardedVm* step = vm; step != &first; step = reached_from.at(step))
                cycle.push_back(step);
            cycle.push_back(&first);
            std::ranges::reverse(cycle);
            return cycle;
        }
    }
    return {};
}

}  // namespace inquest::placement
