// Proxmox VE in the world: its installation, and the people who press its buttons.
#include "tests/sim/world/founding.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/pve_node.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

/// A guest's file begins on the node where the guest runs, or else on that of its first owner.
void World::install_proxmox(std::size_t place) {
    const auto& machines = setup_.cluster.members;
    if (!pve_files_) {
        pve_files_ = std::make_shared<PveFiles>();
        for (const GuardedVm& vm : founded_.vms.list) {
            const Nodes where = executing(vm.uuid);
            const std::size_t first = pve_files_->size() % machines.size();
            (*pve_files_)[vm.uuid].node = machines[where.empty() ? first : where.front()].name;
        }
    }
    Guard* guard = hosts_[place].guard();
    if (guard == nullptr || guard->hypervisor().pve() != nullptr) return;
    guard->install_proxmox(machines[place].name, pve_files_, now_);
    arm_guard(place);
}

void World::use_proxmox(const Event& event) {
    for (const std::size_t vm : event.vms) {
        const std::string trouble = use_proxmox(event, vm_uuid(vm));
        if (trouble.empty()) continue;
        for (Watcher* watcher : watchers_) watcher->failed(*this, event, trouble);
    }
}

/// Proxmox VE runs a task on the node that has the guest's file.
std::string World::use_proxmox(const Event& event, const VmUuid& uuid) {
    if (!pve_files_ || !pve_files_->contains(uuid)) return "Proxmox VE has no such guest";
    PveFile& file = pve_files_->at(uuid);
    if (event.verb == Verb::container) {
        file.is_container = true;
        return "";
    }
    const auto& machines = setup_.cluster.members;
    const auto place = static_cast<std::size_t>(
        std::ranges::find(machines, file.node, &MemberConfig::name) - machines.begin());
    Guard* guard = hosts_[place].guard();
    PveNode* node = guard == nullptr ? nullptr : guard->hypervisor().pve();
    if (node == nullptr || !hosts_[place].is_up(now_) || guard->hypervisor().hangs(now_))
        return file.node + " does not answer";
    PveGuest& guest = node->guest(uuid, now_);
    std::string trouble;
    if (event.verb == Verb::qm_start)
        trouble = guest.begin_start({.kind = PveStart::Kind::by_user});
    if (event.verb == Verb::qm_stop) trouble = guest.stop();
    if (event.verb == Verb::qm_lock) trouble = guest.begin_locking("snapshot", event.length);
    if (event.verb == Verb::qm_unlock) trouble = guest.unlock();
    if (event.verb == Verb::qm_migrate) {
        const std::size_t to = event.nodes.front();
        trouble =
            guest.begin_migration({machines[to].name, address_of(to, machines[to].paths.front())});
    }
    guard->look_soon(now_);
    tell_of_hypervisor(place);
    arm_guard(place);
    return trouble;
}

/// The hook runs `inquest vm start --on` or `inquest vm move --incoming`. The latter follows its
/// move in this node's ledger, and ends if that has failed or was replaced (cli::move_state()).
void World::run_hook_requests(std::size_t place) {
    PveNode* node = hosts_[place].guard()->hypervisor().pve();
    if (node == nullptr) return;
    for (const auto& [verb, uuid] : node->take_requests()) {
        const auto before = std::distance(node->files().begin(), node->files().find(uuid));
        begin_errand({.when = now_ - dawn,
                      .verb = verb,
                      .nodes = {place},
                      .vms = {static_cast<std::size_t>(before) + 1}});
    }
    const Host& host = hosts_[place];
    if (!host.is_member() || !host.awake(now_)) return;
    const ClusterState& state = host.scribe().agreement().state();
    for (const GuardedVm& vm : state.vms.list) {
        if (!node->files().contains(vm.uuid)) continue;
        const PveStart& task = std::as_const(*node).guest(vm.uuid).start();
        if (task.stage != PveStart::Stage::asks_hook || task.has_request_failed ||
            task.request_index == 0 || state.index < task.request_index)
            continue;
        if (!vm.owner || vm.owner->member == host.self() || vm.destination == host.self()) continue;
        const auto runs_it = [&](const Host& other) {
            return other.self() == vm.owner->member && other.executes(vm.uuid, now_);
        };
        if (vm.failed_move || std::ranges::any_of(hosts_, runs_it))
            node->guest(vm.uuid, now_).start().has_request_failed = true;
    }
}

}  // namespace inquest::sim
