#include "heartbeat/guests/desired_state.hpp"

#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/settings/patience.hpp"
#include "heartbeat/guests/host_findings.hpp"
#include "heartbeat/guests/service_report.hpp"
#include "heartbeat/guests/shutdown_report.hpp"
#include "heartbeat/guests/shutdown_time.hpp"
#include "heartbeat/guests/unguarded_runs.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "heartbeat/placement/return_wait.hpp"
#include "heartbeat/placement/scheduler.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <algorithm>

namespace inquest::guests {
namespace {

/// True if the owner is this node under the running kernel, so that the VM's process may be here.
bool is_this_boot(const VmOwner& owner, const ThisBoot& here) {
    return owner.member == here.self && owner.boot_tag == here.boot_tag;
}

bool is_co_owned_here(const GuardedVm& vm, const ThisBoot& here) {
    return vm.co_owner && is_this_boot(vm.co_owner->boot, here);
}

/// The co-ownership of an earlier incarnation must end too.
wire::Sharing sharing_of(const GuardedVm& vm, const ThisBoot& here) {
    const bool is_here = is_co_owned_here(vm, here);
    if (!is_here && !(vm.co_owner && vm.owner && is_this_boot(*vm.owner, here)))
        return wire::Sharing::none;
    const bool is_outdated = is_here && vm.co_owner->boot.incarnation != here.incarnation;
    return vm.co_owner->is_recalled || is_outdated ? wire::Sharing::recalled
                                                   : wire::Sharing::shared;
}

std::uint64_t ownership_index_of(const GuardedVm& vm, const ThisBoot& here) {
    return is_co_owned_here(vm, here) ? vm.co_owner->boot.index : vm.owner->index;
}

/// True if the VM is requested to move to that member.
bool is_moving_to(const GuardedVm& vm, MemberId member) {
    return vm.destination != no_member_id && vm.destination == member && shall_run_at(vm, member);
}

/// True if every fence level of its owner's plan powers the node off. A node that is only cut off
/// from its storage keeps running beside the VM's next owner.
bool is_fenced_by_power(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    const AgreedMember* co_owner = vm.co_owner ? state.member(vm.co_owner->boot.member) : nullptr;
    if (co_owner != nullptr && !is_confirmed_by_power(state, co_owner->fence)) return false;
    return owner != nullptr && is_confirmed_by_power(state, owner->fence);
}

/// A storage cut or a false power-off has freed the VM from this boot, where it may still execute.
bool is_lost_to_fence(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here) {
    const AgreedMember* self = state.member(here.self);
    if (self != nullptr && self->condemnation && self->incarnation == here.incarnation &&
        std::ranges::count(self->condemnation->freed_vms, vm.uuid) > 0)
        return true;
    return vm.owner && is_this_boot(*vm.owner, here) && self != nullptr && self->condemnation &&
           are_disks_fenced(self->condemnation->fenced_storages, vm);
}

/// Self-fencing does not count: it ends the guarded VMs, and resets the node only if that fails.
std::vector<std::string> fenced_nodes(const ClusterState& state, const GuardedVm& vm) {
    std::vector<std::string> names;
    for (const AgreedMember& member : state.members) {
        if (!member.condemnation || may_be_powered_on(member)) continue;
        const Condemnation& current = *member.condemnation;
        if (current.receipt == Receipt::power_off || !current.user.empty() ||
            are_disks_fenced(current.fenced_storages, vm))
            names.push_back(member.name);
    }
    return names;
}

/// The definitions in one DesiredState share one size limit. Those that do not fit are sent when
/// the earlier ones are done.
std::vector<wire::Unguarding> unguardings(const ClusterState& state, MemberId self) {
    std::vector<wire::Unguarding> all;
    std::size_t bytes_left = definition_bytes_max;
    for (const UnguardedVm& vm : state.vms.unguarded) {
        if (all.size() >= wire::unguardings_max) break;
        if (!is_pending(vm, self)) continue;
        const std::string_view definition = vm.keep_node == self ? vm.definition.text() : "";
        if (definition.size() > bytes_left) continue;
        bytes_left -= definition.size();
        const AgreedMember* keep_node = state.member(vm.keep_node);
        all.push_back({vm.uuid, vm.index, vm.name, keep_node == nullptr ? "" : keep_node->name,
                       std::string(definition)});
    }
    return all;
}

wire::MoveParameters move_parameters(const ClusterState& state, const GuardedVm& vm,
                                     const placement::Scheduler& scheduler,
                                     const placement::Hosts& hosts) {
    using Destination = wire::DestinationState;
    wire::MoveParameters parameters{.request = vm.move, .timeout = migration_timeout(vm.settings)};
    // The order may be old, as after a wait for a backup.
    if (vm.move.cause == MoveCause::network &&
        (state.armed == Armed::no || on_network_loss(state, vm) != OnNetworkLoss::recover ||
         !placement::is_refuge(state, scheduler, vm, vm.destination) ||
         scheduler.finding(vm.destination, vm, placement::Finding::Kind::has_uplink) == nullptr))
        parameters.request.is_live_only = true;
    const auto host = std::ranges::find(hosts, vm.destination, &placement::Host::member);
    const AgreedMember* destination = state.member(vm.destination);
    if (host != hosts.end()) parameters.report_age = std::min(host->age, migration_timeout_max);
    const bool may_migrate = vm.move.cause != MoveCause::storage;
    // The guard must not answer a failed migration with a restart that would fail too.
    if (may_migrate && scheduler.lacks_for_start(vm, vm.destination))
        parameters.request.is_live_only = true;
    const placement::Obstacles obstacles = scheduler.obstacles(
        vm, vm.destination, may_migrate ? placement::Transfer::live : placement::Transfer::start);
    const placement::Obstacle* block = first_block(obstacles, placement::Purpose::requested);
    // A hypervisor may be just restarting, new disks are soon agreed on, and a finding from before
    // the move may be outdated.
    const bool is_transient = block == nullptr ||
                              block->kind == placement::Obstacle::Kind::not_ready ||
                              block->refusal == EntryRefusal::drifted;
    const bool is_settled = !is_transient && (block->refusal != EntryRefusal::none ||
                                              scheduler.has_run_preflight(vm, vm.destination));
    if (destination == nullptr || scheduler.host(vm.destination) == nullptr)
        parameters.destination = Destination::silent;
    else if (is_settled)
        parameters.destination = Destination::unfit;
    else if (block != nullptr || !scheduler.has_run_preflight(vm, vm.destination))
        parameters.destination = Destination::unconfirmed;
    if (destination != nullptr && block != nullptr)
        parameters.obstacle = describe(*block, vm, *destination);
    return parameters;
}

/// A destination may lose what the VM needs at any time before the switchover.
void recheck_destination(const GuardedVm& vm, const placement::Scheduler& scheduler,
                         wire::MoveParameters& move) {
    if (std::string why = placement::why_not_arrive(scheduler, vm); !why.empty()) {
        move.destination = wire::DestinationState::unfit;
        move.obstacle = std::move(why);
        move.must_abort = true;
    } else if (move.destination == wire::DestinationState::ready &&
               placement::is_destination_in_doubt(scheduler, vm)) {
        move.destination = wire::DestinationState::unconfirmed;
        move.obstacle = "gets no answer from a disk of the VM";
    }
}

/// False if the owner's report shows that it runs all its VMs, this one too.
bool may_await_start(const GuardedVm& vm, const placement::Hosts& hosts) {
    const auto owner = std::ranges::find(hosts, vm.owner->member, &placement::Host::member);
    return owner == hosts.end() || owner->resources.starting > 0 ||
           owner->resources.as_of < vm.owner->index;
}

std::string next_node_name(const ClusterState& state, const GuardedVm& vm,
                           const placement::Scheduler& scheduler) {
    const AgreedMember* next = state.member(placement::next_node(scheduler, vm));
    if (next == nullptr) return "";
    return placement::stays_with_last_node(scheduler, vm) ? "" : next->name;
}

wire::MigratedIn migrated_in(const GuardedVm& vm, const ThisBoot& here) {
    if (!vm.last_migration || vm.last_migration->member != here.self ||
        vm.last_migration->epoch + 1 != vm.epoch)
        return wire::MigratedIn::no;
    return vm.last_migration->is_paused ? wire::MigratedIn::paused : wire::MigratedIn::running;
}

wire::DesiredVm desired_vm_of(const ClusterState& state, const GuardedVm& vm,
                              const ThisBoot& here) {
    const AgreedMember* owner = is_owned(state, vm) ? state.member(vm.owner->member) : nullptr;
    const bool is_owner = owner != nullptr && owner->id == here.self;
    const AgreedMember* last = state.member(is_owner ? vm.last_node : last_node_of(state, vm));
    const ServiceOptions service = service_options(vm.settings);
    return {.uuid = vm.uuid,
            .name = vm.name,
            .owner = owner == nullptr ? "" : owner->name,
            .epoch = vm.epoch,
            .goal = goal_of(state, vm, here),
            .when_isolated = when_isolated(state, vm),
            .ownership_index = owner == nullptr ? 0 : ownership_index_of(vm, here),
            .drift = vm.drift.member == here.self ? vm.drift.what : VmDrift::What::none,
            .disks = vm.settings.disks,
            .shutdown_timeout = shutdown_time(vm),
            .migrated_in = migrated_in(vm, here),
            .is_allowed = is_allowed_on(vm, here.self),
            .stays_off = on_shutdown(vm.settings) == OnShutdown::stay_off,
            .is_saved = is_hibernated(state, vm),
            .is_stopped = vm.target_role == TargetRole::stopped,
            .health = service.health,
            .health_timeout = service.health.empty() ? Duration::zero() : service.health_timeout,
            .sharing = sharing_of(vm, here),
            .disks_chosen_at = vm.disks_chosen_at,
            .evidence = vm.settings.evidence,
            .last_node = last == nullptr ? "" : last->name,
            .has_memory = memory_node(state, vm) == here.self,
            .is_claimed = vm.is_claimed && owner != nullptr && is_this_boot(*vm.owner, here),
            .was_stopped = vm.was_stopped,
            .priority = vm.settings.priority};
}

/// Lets a health check only report where a restart cannot help.
void excuse_health_checks(const ClusterState& state, const placement::Hosts& hosts,
                          wire::DesiredState& desired) {
    std::optional<placement::Scheduler> scheduler;
    for (wire::DesiredVm& one : desired.vms) {
        if (one.goal != wire::VmGoal::run || one.health.empty()) continue;
        if (!scheduler) scheduler.emplace(state, hosts);
        one.health_excuse = placement::why_not_restart(state, *scheduler, *state.vms.vm(one.uuid));
        if (!one.health_excuse.empty()) one.health_timeout = {};
    }
}

/// An owner among the failed targets has inherited the VM from a lost source. Rather than start it
/// out of order, its guard releases it, and the planner does the waiting.
bool is_heir_out_of_order(const ClusterState& state, const GuardedVm& vm,
                          const placement::Hosts& hosts) {
    return vm.owner && std::ranges::count(vm.failed_targets, vm.owner->member) > 0 &&
           !placement::awaited_dependencies(state, placement::Scheduler(state, hosts), vm).empty();
}

/// A host that shuts down stops its guests when no peer is left, so it waits for a silent one.
std::vector<wire::MigrationPeer> migration_peers(const ClusterState& state, MemberId self,
                                                 const placement::Hosts& hosts) {
    const auto own = std::ranges::find(hosts, self, &placement::Host::member);
    const bool evacuates = own != hosts.end() && own->resources.evacuates;
    const Duration patience = move_patience(state.timing.condemn_after);
    std::vector<wire::MigrationPeer> peers;
    for (const placement::Host& host : hosts) {
        const AgreedMember* member = state.member(host.member);
        if (member == nullptr || member->id == self) continue;
        const bool is_awaited = evacuates && !member->condemnation;
        // A peer that has been cut off says for a moment that it is not ready.
        if (host.resources.ready ? host.age <= (is_awaited ? patience : placement::report_age_max)
                                 : is_awaited && !host.is_leaving && host.since_ready <= patience)
            peers.push_back({member->name, ""});
    }
    return peers;
}

void name_start_obstacles(const placement::Hosts& hosts, wire::DesiredState& desired) {
    const auto self = std::ranges::find(hosts, desired.member, &placement::Host::member);
    if (self == hosts.end() || !self->findings) return;
    for (const placement::Finding& finding : *self->findings) {
        if (!placement::is_lack(finding.kind)) continue;
        for (const VmUuid& uuid : finding.vms) {
            const auto vm = std::ranges::lower_bound(desired.vms, uuid, {}, &wire::DesiredVm::uuid);
            if (vm != desired.vms.end() && vm->uuid == uuid && vm->goal == wire::VmGoal::unowned &&
                !vm->is_stopped && vm->start_obstacle.empty())
                vm->start_obstacle = finding.text;
        }
    }
}

/// The kind under which a guard of 0.5 reports a failure in wire::guard_opening_version. It may
/// report the same failure under its true kind before or after that.
VmFailure::What opening_kind(VmFailure::What what) {
    using What = VmFailure::What;
    if (is_failed_start(what)) return What::start_failed;
    return what == What::shut_down ? What::crashed : what;
}

}  // namespace

const GuardedVm* owned_here(const GuardedVms& vms, const VmUuid& uuid, std::uint64_t epoch,
                            const ThisBoot& here) {
    const GuardedVm* vm = vms.vm(uuid);
    const bool is_current =
        vm != nullptr && vm->owner && vm->epoch == epoch && is_this_boot(*vm->owner, here);
    return is_current ? vm : nullptr;
}

std::uint64_t DefinitionDigests::of(const GuardedVm& vm) {
    if (known_.size() > guarded_vms_max) known_.clear();
    Known& known = known_[vm.uuid];
    const VmDefinition& definition = vm.settings.definition;
    if (known.digest == 0 || known.definition != definition || known.probes != vm.settings.probes)
        known = {definition, vm.settings.probes,
                 wire::definition_digest(definition.text(), vm.settings.probes)};
    return known.digest;
}

wire::VmGoal goal_of(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here) {
    using Goal = wire::VmGoal;
    if (!is_owned(state, vm))
        return is_lost_to_fence(state, vm, here) ? Goal::foreign : Goal::unowned;
    if (is_co_owned_here(vm, here)) return Goal::arrive;
    if (!is_this_boot(*vm.owner, here))
        return is_moving_to(vm, here.self) ? Goal::arrive : Goal::foreign;
    if (vm.owner->incarnation != here.incarnation) return Goal::stop;
    if (vm.is_claimed) return Goal::stop;
    // Maintenance spares a drained node only if it owns nothing. A released VM keeps its memory.
    const AgreedMember* node = state.member(here.self);
    if (keeps_sleeping(state, vm) && node->maintenance == Maintenance::on && !node->keeps_vms)
        return Goal::stop;
    // A co-owner inherits a VM even if it does not reach the newest disks.
    if (vm.drift.what != VmDrift::What::none && vm.drift.member != here.self) return Goal::stop;
    if (shall_run_at(vm, here.self)) return Goal::run;
    // A VM that has drifted may have no other owner, so its guard ends the move.
    return is_moving_to(vm, vm.destination) ? Goal::leave : Goal::stop;
}

wire::WhenIsolated when_isolated(const ClusterState& state, const GuardedVm& vm) {
    switch (vm.settings.on_isolation) {
        // The plan may change to self-fencing while this node is cut off and cannot learn of it. So
        // only an explicit `keep-running` continues without a lease.
        case OnIsolation::automatic:
        case OnIsolation::stop: break;
        case OnIsolation::pause: return wire::WhenIsolated::pause;
        case OnIsolation::keep_running:
            if (is_fenced_by_power(state, vm)) return wire::WhenIsolated::keep_running;
            break;
    }
    return wire::WhenIsolated::stop;
}

wire::DesiredState desired_state_of(const ClusterState& state, const ThisBoot& here,
                                    DefinitionDigests& digests, const placement::Hosts& hosts) {
    const AgreedMember* self = state.member(here.self);
    wire::DesiredState desired{.member = here.self,
                               .node = self == nullptr ? "" : self->name,
                               .incarnation = here.incarnation,
                               .condemned = self != nullptr && self->condemnation &&
                                            self->condemnation->incarnation == here.incarnation,
                               .unguardings = unguardings(state, here.self),
                               .peers = migration_peers(state, here.self, hosts),
                               .storage_timeout = recovery_policy(state).storage_timeout,
                               .is_armed = state.armed == Armed::yes,
                               .level = state.level};
    desired.condemn_after = state.timing.condemn_after;
    if (const AgreedMember* node = state.member(here.self))
        desired.is_in_maintenance = node->maintenance == Maintenance::on;
    const std::set<VmUuid> doubted = doubted_vms(state, here.self, hosts);
    const bool stops_cluster = std::ranges::any_of(state.vms.list, &GuardedVm::stops_with_cluster);
    std::optional<placement::Scheduler> scheduler;  // only a start or a move needs it
    for (const GuardedVm& vm : state.vms.list) {
        wire::DesiredVm& one = desired.vms.emplace_back(desired_vm_of(state, vm, here));
        one.digest = digests.of(vm);
        one.is_disk_doubted = doubted.contains(vm.uuid);
        one.fenced_nodes = fenced_nodes(state, vm);
        one.may_finish_backup = one.is_stopped && !stops_cluster;
        if (is_heir_out_of_order(state, vm, hosts)) one.is_allowed = false;
        const bool starts = one.goal == wire::VmGoal::run && may_await_start(vm, hosts);
        if (one.goal != wire::VmGoal::leave && !starts) continue;
        if (!scheduler) scheduler.emplace(state, hosts);
        one.next_node = next_node_name(state, vm, *scheduler);
        if (starts) continue;
        const AgreedMember* destination = state.member(vm.destination);
        one.to_node = destination == nullptr ? "" : destination->name;
        one.move = move_parameters(state, vm, *scheduler, hosts);
        recheck_destination(vm, *scheduler, one.move);
    }
    excuse_health_checks(state, hosts, desired);
    name_start_obstacles(hosts, desired);
    add_shutdowns(state, hosts, desired);
    for (const AgreedMember& member : state.members) {
        if (member.condemnation) desired.condemned_nodes.push_back(member.name);
        if (may_be_powered_on(member)) continue;
        const Receipt receipt = member.condemnation ? member.condemnation->receipt : Receipt::none;
        // A storage cut stays the receipt after `inquest confirm-off`, and in a level with `self`.
        const bool is_cut_and_off =
            receipt == Receipt::storage_cut &&
            (!member.condemnation->user.empty() || has_fenced_itself(*member.condemnation));
        if (receipt == Receipt::power_off || receipt == Receipt::operator_confirmed ||
            receipt == Receipt::self_fence_elapsed || is_cut_and_off)
            desired.off.push_back(member.name);
    }
    for (const RemovedMachine& machine : state.removed_machines) {
        if (!is_excluded_by_recovery(state, machine) &&
            desired.condemned_nodes.size() < members_max)
            desired.condemned_nodes.push_back(machine.name);
    }
    return desired;
}

placement::HypervisorStatus hypervisor_status(const ClusterState& state, MemberId self,
                                              const std::optional<wire::GuardStatus>& guard_status,
                                              const wire::Preflight* preflight, bool leased) {
    if (!guard_status) return {};
    placement::HypervisorStatus seen{.ready = leased && guard_status->error.empty(),
                                     .memory = guard_status->memory,
                                     .vcpus = guard_status->vcpus,
                                     .reports_preflight = true};
    if (preflight != nullptr) seen.findings = placement_findings(*preflight, state, self);
    if (state.level >= 5) report_unguarded(guard_status->unguarded, seen.findings);
    for (const wire::VmStatus& vm : guard_status->vms) {
        if (wire::may_run(vm.state)) seen.running.push_back(vm.uuid);
    }
    if (!guard_status->shuts_down) return seen;
    seen.evacuates = seen.ready;
    // A node that shuts down accepts only a VM that has already migrated in, and stops it cleanly.
    seen.memory = {.total_mib = seen.memory.total_mib};
    seen.ready = seen.ready && std::any_of(guard_status->vms.begin(), guard_status->vms.end(),
                                           [](const wire::VmStatus& vm) { return vm.epoch == 0; });
    return seen;
}

bool all_outlive_lease(const ClusterState& state, const wire::GuardStatus& guard_status,
                       const ThisBoot& here) {
    if (guard_status.guests != RunningVms::some || guard_status.vms.size() >= guarded_vms_max)
        return false;
    // Nothing is known about VMs that the status does not list.
    const bool names_any = std::any_of(guard_status.vms.begin(), guard_status.vms.end(),
                                       [](const auto& seen) { return wire::may_run(seen.state); });
    return names_any &&
           std::all_of(guard_status.vms.begin(), guard_status.vms.end(), [&](const auto& seen) {
               if (!wire::may_run(seen.state)) return true;
               const GuardedVm* vm = state.vms.vm(seen.uuid);
               if (vm != nullptr && !is_co_owned_here(*vm, here))
                   vm = owned_here(state.vms, seen.uuid, seen.epoch, here);
               return vm != nullptr &&
                      when_isolated(state, *vm) == wire::WhenIsolated::keep_running;
           });
}

std::optional<VmReleased> release_of(const GuardedVms& vms, const wire::VmStatus& seen,
                                     const ThisBoot& here) {
    if (seen.state != wire::VmState::gone) return std::nullopt;
    const GuardedVm* vm = owned_here(vms, seen.uuid, seen.epoch, here);
    if (vm == nullptr) return std::nullopt;
    return VmReleased{vm->uuid, vm->owner->member, vm->owner->incarnation, vm->epoch};
}

std::optional<VmMoveFailed> failed_move_of(const GuardedVms& vms, const wire::MoveEnd& end,
                                           const ThisBoot& here) {
    const GuardedVm* vm = owned_here(vms, end.uuid, end.epoch, here);
    if (vm == nullptr || !end.migrated_to.empty() || vm->destination == no_member_id ||
        vm->move.index != end.move)
        return std::nullopt;
    return VmMoveFailed{vm->uuid,  vm->owner->member, vm->owner->incarnation,
                        vm->epoch, end.move,          end.cause,
                        end.why};
}

std::optional<VmHandover> handover_of(const ClusterState& state, const wire::HandoverReport& report,
                                      const ThisBoot& here) {
    const GuardedVm* vm = state.vms.vm(report.uuid);
    if (vm == nullptr || !vm->owner) return std::nullopt;
    const VmOwner& boot = is_co_owned_here(*vm, here) ? vm->co_owner->boot : *vm->owner;
    VmHandover entry{vm->uuid,    boot.member, boot.incarnation, report.epoch,
                     report.step, report.move, report.task};
    if (!is_this_boot(boot, here) || check_handover(state, entry) != EntryRefusal::none)
        return std::nullopt;
    return entry;
}

std::optional<VmFailed> failure_of(const GuardedVms& vms, const wire::VmFailureReport& failure,
                                   const ThisBoot& here) {
    const GuardedVm* vm = owned_here(vms, failure.uuid, failure.epoch, here);
    if (vm == nullptr) return std::nullopt;
    const auto is_it = [&](const VmFailure& recorded) {
        return opening_kind(recorded.what) == opening_kind(failure.what) &&
               recorded.epoch == vm->epoch && recorded.wall_seconds == failure.wall_seconds;
    };
    if (std::any_of(vm->failures.begin(), vm->failures.end(), is_it)) return std::nullopt;
    return VmFailed{vm->uuid,  vm->owner->member, vm->owner->incarnation,
                    vm->epoch, failure.what,      failure.wall_seconds};
}

}  // namespace inquest::guests
