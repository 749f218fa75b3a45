#include "heartbeat/placement/platform_order.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <algorithm>
#include <optional>

namespace inquest::placement {
namespace {

bool is_with_its_owner(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr;
    return owner != nullptr && !owner->condemnation && owner->incarnation == vm.owner->incarnation;
}

Duration turn_length(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm) {
    if (!is_with_its_owner(state, vm)) return turn_without_node;
    const auto host = std::ranges::find(hosts, vm.owner->member, &Host::member);
    const bool is_ready = host != hosts.end() && host->is_heard() && host->resources.ready;
    return is_ready ? turn_with_node : turn_without_node;
}

/// A failed start ends a VM's turn, and a restart on its node gives it no new one.
bool has_had_its_turn(const ClusterState& state, const GuardedVm& vm) {
    if (vm.failures.empty() || vm.failures.back().what == VmFailure::What::started) return false;
    const VmFailure& last = vm.failures.back();
    if (!is_with_its_owner(state, vm)) return is_failed_start(last.what) && last.epoch == vm.epoch;
    return last.epoch == vm.epoch || (is_failed_start(last.what) && last.epoch + 1 == vm.epoch);
}

bool has_no_node_with_disks(const ClusterState& state, const Scheduler& scheduler,
                            const GuardedVm& vm) {
    bool is_lacked = false;
    for (const AgreedMember& member : state.members) {
        if (member.role == Role::witness || scheduler.host(member.id) == nullptr) continue;
        const auto finds = [&](Finding::Kind kind) {
            return scheduler.finding(member.id, vm, kind) != nullptr;
        };
        const bool is_lost = finds(Finding::Kind::storage_unreadable) ||
                             finds(Finding::Kind::storage_hung) ||
                             finds(Finding::Kind::storage_failed);
        if (!is_lost && !finds(Finding::Kind::storage_doubtful)) return false;
        is_lacked = is_lacked || is_lost;
    }
    return is_lacked;
}

bool uses_storages_of(const GuardedVm& vm, const GuardedVm& other) {
    return std::ranges::all_of(other.settings.disks, [&](const AgreedDisk& disk) {
        return std::ranges::count(vm.settings.disks, disk.storage, &AgreedDisk::storage) > 0;
    });
}

/// A storage that is down holds only its users, and their turns begin when it returns. It is back
/// once the disks of any user answer.
bool is_storage_down(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm) {
    return has_no_node_with_disks(state, scheduler, vm) &&
           std::ranges::all_of(state.vms.list, [&](const GuardedVm& user) {
               return user.target_role != TargetRole::running || !uses_storages_of(user, vm) ||
                      has_no_node_with_disks(state, scheduler, user);
           });
}

}  // namespace

std::vector<const GuardedVm*> unfinished_turns(const ClusterState& state,
                                               const Scheduler& scheduler,
                                               const std::set<VmUuid>& passed_over) {
    std::vector<const GuardedVm*> all;
    for (const GuardedVm& vm : state.vms.list) {
        if (!may_lead_others(vm) || passed_over.contains(vm.uuid)) continue;
        if (has_had_its_turn(state, vm)) continue;
        if (is_coming_up(state, scheduler, vm, std::chrono::seconds(vm.startup.up_seconds)))
            all.push_back(&vm);
    }
    return all;
}

const GuardedVm* awaited_turn(const ClusterState& state,
                              const std::vector<const GuardedVm*>& unfinished,
                              const Scheduler& scheduler, const GuardedVm& vm) {
    // The platform's Start button names the node. It knows no order, and its bulk start has its
    // own.
    const bool is_single_start = vm.is_started_by_hand && vm.destination != no_member_id;
    if (is_single_start || restarts_for_move(scheduler, vm)) return nullptr;
    const bool may_have_disks = !has_no_node_with_disks(state, scheduler, vm);
    const auto first = std::ranges::find_if(unfinished, [&](const GuardedVm* other) {
        return starts_before(state, *other, vm) &&
               !(may_have_disks && is_storage_down(state, scheduler, *other));
    });
    return first == unfinished.end() ? nullptr : *first;
}

void TurnWatch::follow(const ClusterState& state, const Hosts& hosts, const VmPlan& plan,
                       Instant now) {
    std::set<VmUuid> due;
    std::optional<Scheduler> scheduler;
    for (const GuardedVm& vm : state.vms.list) {
        if (!may_lead_others(vm) || vm.target_role != TargetRole::running) continue;
        const Duration length = turn_length(state, hosts, vm);
        if (vm.progress && length == turn_with_node) continue;
        if (!scheduler) scheduler.emplace(state, hosts);
        if (is_storage_down(state, *scheduler, vm)) continue;
        due.insert(vm.uuid);
        began_.try_emplace({vm.uuid, length}, now);
    }
    for (const WaitingVm& waiting : plan.waiting) {
        if (waiting.blocker == VmBlocker::awaits_order) due.erase(waiting.vm);
    }
    std::erase_if(began_, [&](const auto& one) { return !due.contains(one.first.first); });
}

std::set<VmUuid> TurnWatch::passed_over(const ClusterState& state, const Hosts& hosts,
                                        Instant now) const {
    std::set<VmUuid> all;
    for (const auto& [key, began] : began_) {
        const auto& [uuid, length] = key;
        const GuardedVm* vm = state.vms.vm(uuid);
        if (vm == nullptr || !may_lead_others(*vm) || now - began < length) continue;
        if (length == turn_length(state, hosts, *vm)) all.insert(uuid);
    }
    return all;
}

void TurnWatch::forget_before(Instant term_began) {
    std::erase_if(began_, [&](const auto& one) { return one.second < term_began; });
}

}  // namespace inquest::placement
