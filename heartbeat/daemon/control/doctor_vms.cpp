#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/doctor_checks.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/guests/host_findings.hpp"
#include "heartbeat/guests/lock_waits.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/placement/scheduler.hpp"

#include <fmt/format.h>

#include <map>

namespace inquest::daemon {
namespace {

void check_ownerless(const GuardedVm& vm, const wire::VmStatus& seen, api::Checks& checks) {
    if (seen.epoch != 0 || !wire::may_run(seen.state) || seen.state == wire::VmState::unknown)
        return;
    checks.push_back(
        api::Check{"vm " + vm.name, api::Check::warning, "it runs here but has no owner",
                   "`inquest vm guard " + shell_name(vm.name) + "` here assigns it to this node"});
}

void check_storage_access(const AgreementRunner& runner, api::Checks& checks) {
    const std::string error = runner.storage_access().error();
    if (error.empty()) return;
    checks.push_back(api::Check{
        "unfencing", api::Check::warning, error,
        "this node takes only VMs on other storage; check that storage, and `inquest fence status`"}
                         .coded("standby-no-storage"));
}

/// Could this node take them all over?
void check_preflight(const ReplyContext& k, const ClusterState& state, MemberId self,
                     api::Checks& checks) {
    constexpr const char* name = guests::host_check_name;
    if (k.preflight == nullptr) {
        checks.push_back(api::Check{
            name, api::Check::warning, "this node has not been checked for their requirements yet",
            "try again in a few seconds; if this persists, check the hypervisor and "
            "the VMs' storage on this node"});
        return;
    }
    const api::Checks findings = guests::host_findings(*k.preflight, state, self);
    checks.insert(checks.end(), findings.begin(), findings.end());
    if (findings.empty())
        checks.push_back(api::Check{name, api::Check::ok, "this node meets their requirements"});
}

void check_unguarded(const ClusterState& state, api::Checks& checks) {
    for (const UnguardedVm& vm : state.vms.unguarded) {
        const std::string keep_node = guests::name_of(state, vm.keep_node);
        for (const MemberId member : vm.pending) {
            const std::string node = guests::name_of(state, member);
            const std::string what =
                member == vm.keep_node
                    ? fmt::format("{} keeps the unguarded VM, and has not defined it yet", node)
                    : fmt::format(
                          "{} keeps the unguarded VM, and {} may still define or run a copy",
                          keep_node, node);
            checks.push_back(api::Check{
                "vm " + vm.name, api::Check::warning, what,
                fmt::format("on {}, see `virsh list --all` and `journalctl -u inquest-guardd`",
                            node)});
        }
    }
}

/// A cluster without live migration works, so the line never changes the exit code.
void check_migration(const wire::Preflight& preflight, api::Checks& checks) {
    std::vector<std::string> reached, unreached;
    std::string error;
    for (const wire::PeerConnection& peer : preflight.connections) {
        (peer.error.empty() ? reached : unreached).push_back(peer.node);
        if (error.empty()) error = peer.error;
    }
    if (!unreached.empty())
        checks.push_back(
            api::Check{"live migration", api::Check::ok,
                       fmt::format("not available to {}, so a move there restarts the VM "
                                   "({}); see docs/reference/placement.md",
                                   join(unreached, ", "), error)});
    else if (!reached.empty())
        checks.push_back(api::Check{"live migration", api::Check::ok,
                                    "the hypervisor connects to " + join(reached, ", ")});
}

/// Reporting alone is a valid choice, so the line never changes the exit code.
void check_recovery_policy(const ClusterState& state, api::Checks& checks) {
    const RecoveryPolicy policy = recovery_policy(state);
    std::vector<std::string> reported;
    if (policy.on_storage_loss == OnStorageLoss::report) reported.emplace_back("lost storage");
    if (policy.on_network_loss == OnNetworkLoss::report) reported.emplace_back("lost uplinks");
    if (reported.empty() || state.vms.list.empty()) return;
    checks.push_back(api::Check{"recovery", api::Check::ok,
                                fmt::format("by default, Inquest only reports {}; `inquest setup` "
                                            "proposes to act (docs/vms.md)",
                                            join(reported, " and "))});
}

/// The nodes that could take a VM over, but lack its uplink. The owner's lack is a VM's finding.
void check_standby_uplinks(const guests::VmOverview& overview, api::Checks& checks) {
    for (const AgreedMember& member : overview.state.members) {
        std::map<std::string, std::vector<std::string>> vms_by_link;
        for (const GuardedVm& vm : overview.state.vms.list) {
            if (!is_allowed_on(vm, member.id) || (vm.owner && vm.owner->member == member.id))
                continue;
            for (const placement::Finding* link :
                 overview.scheduler.findings(member.id, vm, placement::Finding::Kind::no_uplink))
                vms_by_link[link->text].push_back(vm.name);
        }
        for (const auto& [link, vms] : vms_by_link) {
            const std::string others =
                vms.size() > 1 ? fmt::format(" and {} more", vms.size() - 1) : "";
            checks.push_back(api::Check{
                "uplinks", api::Check::warning,
                fmt::format("{} has no uplink for {}", member.name, link),
                fmt::format("repair it, or {}{} would have no network after a failover to {}",
                            vms.front(), others, member.name)}
                                 .coded("standby-no-uplink", member.name));
        }
    }
}

void check_nfs_locks(const wire::Preflight& preflight, api::Checks& checks) {
    for (const api::Check& found : guests::lock_findings(preflight)) checks.push_back(found);
}

/// A full node is no fault: `inquest capacity` judges whether the cluster has enough room.
void check_placement(const ReplyContext& k, const AgreedMember& self, api::Checks& checks) {
    const AgreementRunner& runner = *k.membership.runner();
    const ClusterState& state = runner.agreement().state();
    const placement::Scheduler scheduler(state, runner.agreement().vm_hosts());
    std::size_t others = 0, fitting = 0;
    std::string example;
    for (const GuardedVm& vm : state.vms.list) {
        if (!is_allowed_on(vm, self.id) || (vm.owner && vm.owner->member == self.id)) continue;
        ++others;
        const placement::Obstacles obstacles = scheduler.obstacles(vm, self.id);
        const placement::Obstacle* block = first_block(obstacles, placement::Purpose::automatic);
        if (block == nullptr)
            ++fitting;
        else if (example.empty())
            example = fmt::format("; for {} it {}", vm.name, describe(*block, vm, self));
    }
    if (others == 0) return;
    checks.push_back(
        api::Check{"placement", api::Check::ok,
                   fmt::format("{} of {} VMs of other nodes fit here, each checked alone{}",
                               fitting, others, example)});
}

}  // namespace

/// The guard is not checked on a witness, or while no VM is guarded.
void check_guard(const ReplyContext& k, api::Checks& checks) {
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr) return;
    const ClusterState& state = runner->agreement().state();
    const MemberId self = k.node.roster().id(k.node.roster().self());
    const AgreedMember* member = state.member(self);
    const VmSnapshot snapshot = vm_snapshot(k);
    check_standby_uplinks(vm_picture(snapshot), checks);
    check_recovery_policy(state, checks);
    check_unguarded(state, checks);
    if (k.guard != nullptr && k.guard->error_kind == wire::HostError::none)
        checks.push_back(
            {"hook", api::Check::ok, "the hypervisor calls it before a guarded VM starts"});
    if (k.preflight != nullptr) check_migration(*k.preflight, checks);
    if (state.vms.list.empty() || member == nullptr || member->role == Role::witness) return;
    const guests::VmView::Room* room = runner->vm_view().room(self, k.clocks.now);
    if (room == nullptr || !room->ready) return;
    checks.push_back(api::Check{"guard", api::Check::ok,
                                fmt::format("connected to the hypervisor; {} of {} MiB are free",
                                            room->memory_free_mib, room->memory_mib)});
    check_storage_access(*runner, checks);
    check_preflight(k, state, self, checks);
    if (k.preflight != nullptr) check_nfs_locks(*k.preflight, checks);
    check_placement(k, *member, checks);
    for (const GuardedVm& vm : state.vms.list) {
        const wire::VmStatus* seen = runner->vm_view().vm(self, vm.uuid, k.clocks.now);
        if (seen != nullptr) check_ownerless(vm, *seen, checks);
    }
}

}  // namespace inquest::daemon
