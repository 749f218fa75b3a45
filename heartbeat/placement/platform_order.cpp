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

/// A probe has timed out or failed.
bool is_loss_of_disks(Finding::Kind kind) {
    return kind == Finding::Kind::storage_unreadable || kind == Finding::Kind::storage_hung ||
           kind == Finding::Kind::storage_failed;
}

bool hinders_start(Finding::Kind kind) { return is_lack(kind) || is_loss_of_disks(kind); }

using FindingTest = bool (*)(Finding::Kind);

bool do_all_nodes_find(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                       FindingTest test) {
    return std::ranges::all_of(state.members, [&](const AgreedMember& member) {
        const Host* host = scheduler.host(member.id);
        if (host == nullptr || member.role == Role::witness) return true;
        return host->findings && std::ranges::any_of(*host->findings, [&](const Finding& finding) {
                   return test(finding.kind) && std::ranges::count(finding.vms, vm.uuid) > 0;
               });
    });
}

bool uses_storages_of(const GuardedVm& vm, const GuardedVm& other) {
    return std::ranges::all_of(other.settings.disks, [&](const AgreedDisk& disk) {
        return std::ranges::count(vm.settings.disks, disk.storage, &AgreedDisk::storage) > 0;
    });
}

/// The storage is back once the disks of any of its users answer.
bool is_storage_down(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm) {
    return do_all_nodes_find(state, scheduler, vm, is_loss_of_disks) &&
           std::ranges::all_of(state.vms.list, [&](const GuardedVm& user) {
               return user.target_role != TargetRole::running || !uses_storages_of(user, vm) ||
                      do_all_nodes_find(state, scheduler, user, hinders_start);
           });
}

/// True while neither the VM nor any that waits behind it could start. Its turn begins afterwards,
/// so that the users of a storage keep their order when it returns.
bool is_queue_blocked(const ClusterState& state, const Scheduler& scheduler, const VmPlan& plan,
                      const GuardedVm& vm) {
    const auto awaits_arming = [&](const GuardedVm& later) {
        const auto waiting = std::ranges::find(plan.waiting, later.uuid, &WaitingVm::vm);
        return waiting != plan.waiting.end() && waiting->blocker == VmBlocker::not_armed;
    };
    return do_all_nodes_find(state, scheduler, vm, hinders_start) &&
           std::ranges::all_of(state.vms.list, [&](const GuardedVm& later) {
               return later.target_role != TargetRole::running || is_with_its_owner(state, later) ||
                      !starts_before(state, vm, later) || awaits_arming(later) ||
                      do_all_nodes_find(state, scheduler, later, hinders_start);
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
    // A storage that is down holds only its users.
    const bool may_have_disks = !do_all_nodes_find(state, scheduler, vm, hinders_start);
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
        if (is_queue_blocked(state, *scheduler, plan, vm)) continue;
        due.insert(vm.uuid);
        Instant& began = began_.try_emplace({vm.uuid, length}, now).first->second;
        if (length == turn_with_node && now - began < length &&
            scheduler->finding(vm.owner->member, vm, Finding::Kind::awaits_start_turn) != nullptr)
            began = now;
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
