#include "tests/sim/judges/start_order_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/judges/outage_causes.hpp"
#include "tests/sim/world/guard.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A listing counts for 5 s, a guard's report for 5 s, and a member's report for 5 s.
constexpr Duration running_known_for = 16s;
/// The pause between two checks, and a check that times out.
constexpr Duration health_known_for = running_known_for + 10s;
/// The manual's 10 s, less a margin.
constexpr Duration priority_holds_for = 8s;

bool would_pass(const Hypervisor& hypervisor, const VmUuid& vm, const std::string& check,
                Moment now) {
    if (check != "agent") return hypervisor.ask_service(vm, now) == ServiceAnswer::accepts;
    return hypervisor.inspect(vm, now).agent == vmguard::GuestState::Agent::answers;
}

bool has_willing_owner(const World& world, const Circumstances& truth, const GuardedVm& vm) {
    const auto owner = owner_of(world, truth.state(), vm);
    return owner && truth.is_in_quorum(*owner) && truth.state().armed == Armed::yes &&
           vm.target_role == TargetRole::running && vm.failures.empty() &&
           !is_locked_by_person(world, vm.uuid);
}

}  // namespace

bool is_start(const World& world, const GuardedVm& vm, const VmAssigned& assigned) {
    const bool has_migrated = vm.last_migration && vm.last_migration->epoch == vm.epoch &&
                              vm.last_migration->member == assigned.member;
    const std::size_t target = world.place(assigned.member).value();
    return !has_migrated && !assigned.has_copy &&
           hypervisor_at(world, target).active_domain(vm.uuid) == nullptr;
}

// ---- What is up ---------------------------------------------------------------------------------

void StartOrderJudge::hypervisor_worked(const World& world, std::size_t host) {
    if (world.host(host).guard() == nullptr) return;
    for (const VmUuid& uuid : hypervisor_at(world, host).guests())
        vms_[uuid].executed = world.now();
}

void StartOrderJudge::sampled(const World& world) {
    const ClusterState& state = truth_.state();
    for (const GuardedVm& vm : state.vms.list) {
        OfVm& known = vms_[vm.uuid];
        if (is_owned(state, vm) || vm.target_role != TargetRole::running)
            known.needed_no_owner = world.now();
        if (guests_.of(vm.uuid).service.host || vm.destination == no_member_id)
            known.is_moving = vm.destination != no_member_id && vm.move.cause != MoveCause::storage;
        for (const VmUuid& other : guests_.of(vm.uuid).asked.after)
            follow(world, other, measure_of(vm.uuid, other));
        judge_heir(world, vm);
    }
}

StartOrderJudge::Measure StartOrderJudge::measure_of(const VmUuid& vm,
                                                     const VmUuid& dependency) const {
    const Measure delay = guests_.of(vm).asked.after_delay;
    return delay || !guests_.of(dependency).asked.health.empty() ? delay : Duration::zero();
}

void StartOrderJudge::follow(const World& world, const VmUuid& vm, Measure measure) {
    const Moment now = world.now();
    Ascent& ascent = vms_[vm].ascents[measure];
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (world.host(host).guard() == nullptr) continue;
        const Hypervisor& hypervisor = hypervisor_at(world, host);
        const Hypervisor::Domain* domain = hypervisor.active_domain(vm);
        if (domain == nullptr || domain->opens_disks_until) continue;
        const Moment guest = domain->guest.booted;
        if (ascent.guest_up != guest &&
            (measure ? now - guest >= *measure * 9 / 10 - sample_interval
                     : domain->checks.passes > 0 ||
                           would_pass(hypervisor, vm, guests_.of(vm).asked.health, now)))
            ascent.guest_up = guest;
        if (ascent.guest_up == guest) ascent.last_up = now;
        if (ascent.guest_seen_up == guest || !hypervisor.executes(vm) || domain->qemu_hang.has(now))
            continue;
        const Duration watched =
            std::min(now - std::max(domain->launched, guest), steady_.steady_for(world, host));
        if (watched > measure.value_or(0s) * 11 / 10 + 2s && (measure || domain->checks.passes > 1))
            ascent.guest_seen_up = guest;
    }
}

/// A guest that has been up stays so for as long as it lives on a host that the quorum hears.
bool StartOrderJudge::may_be_rising(const World& world, const GuardedVm& vm,
                                    Measure measure) const {
    if (vm.target_role != TargetRole::running || guests_.of(vm.uuid).has_crashed_too_often)
        return false;
    const auto owner = owner_of(world, truth_.state(), vm);
    if (!owner || !truth_.is_in_quorum(*owner)) return true;
    const Hypervisor::Domain* domain = hypervisor_at(world, *owner).active_domain(vm.uuid);
    return domain == nullptr || domain->opens_disks_until ||
           domain->guest.booted != vms_.at(vm.uuid).ascents.at(measure).guest_seen_up;
}

/// Is it wanted, with no fault but that of its disks in the way of its start?
bool StartOrderJudge::is_surely_coming(const World& world, const ClusterState& state,
                                       const GuardedVm& vm) const {
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    if (vm.target_role != TargetRole::running || guest.has_crashed_too_often ||
        vm.drift.what != VmDrift::What::none)
        return false;
    if (const auto owner = owner_of(world, state, vm))
        return steady_.steady_for(world, *owner) > running_known_for &&
               (!is_locked_by_person(world, vm.uuid) ||
                hypervisor_at(world, *owner).executes(vm.uuid));
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (steady_.hospitable_for(world, host) > running_known_for &&
            is_wanted_on(state, vm, world.host(host).self()))
            return state.armed == Armed::yes && guest.restarts == 0;
    }
    return false;
}

/// Does `needed` lack its disks on its owner, with nothing ahead for which `vm` must wait?
bool StartOrderJudge::may_stay_without_disks(const World& world, const ClusterState& state,
                                             const GuardedVm& vm, const GuardedVm& needed) const {
    const auto owner = owner_of(world, state, needed);
    const auto& at = guests_.of(needed.uuid).at;
    if (!owner || at[*owner].disks == Disks::answer) return false;
    // A storage that both VMs lack everywhere returns for both.
    if (std::ranges::count(at, Disks::answer, &GuestHistory::AtHost::disks) == 0)
        return guests_.of(vm.uuid).at[*owner].disks == Disks::answer;
    const FencesBegun no_fences;
    const auto cause = OutageCauses(world, truth_, guests_, no_fences).cause(needed);
    return cause && cause != Downtime::migration;
}

bool StartOrderJudge::may_wait(const World& world, const GuardedVm& vm) const {
    const ClusterState& state = truth_.state();
    const ServiceOptions& order = guests_.of(vm.uuid).asked;
    if (is_owned(state, vm) || (vms_.at(vm.uuid).is_moving && truth_.was_released(vm) &&
                                truth_.is_in_quorum(world.place(vm.destination).value())))
        return false;
    if (vm.last_migration && vm.last_migration->epoch == vm.epoch) {
        const std::size_t target = world.place(vm.last_migration->member).value();
        if (steady_.steady_for(world, target) > Duration::zero() &&
            hypervisor_at(world, target).active_domain(vm.uuid) != nullptr)
            return false;
    }
    return std::ranges::any_of(order.after, [&](const VmUuid& uuid) {
        const GuardedVm* other = state.vms.vm(uuid);
        return other != nullptr && may_be_rising(world, *other, measure_of(vm.uuid, uuid));
    });
}

// ---- The coordinator's decisions ----------------------------------------------------------------

void StartOrderJudge::agreed(const World& world, std::size_t host,
                             const agreement::Action& action) {
    if (world.vms() == 0) return;
    for (const ClusterEntry& entry : decided_entries(world, host, action)) {
        const auto* assigned = std::get_if<VmAssigned>(&entry.body);
        if (assigned == nullptr) continue;
        const ClusterState& state = world.host(host).scribe().agreement().state();
        const GuardedVm& vm = *state.vms.vm(assigned->uuid);
        vms_[vm.uuid].assigned = world.now();
        if (!is_start(world, vm, *assigned)) continue;
        judge_dependencies(world, state, vm);
        judge_priority(world, state, vm, world.place(assigned->member).value());
    }
}

/// No entry assigns the VM to its heir, so the judge waits for that guard's order to start it.
void StartOrderJudge::judge_heir(const World& world, const GuardedVm& vm) {
    std::optional<Heir>& heir = vms_[vm.uuid].heir;
    if (vm.co_owner && !service_options(vm.settings).after.empty())
        heir = Heir{world.place(vm.co_owner->boot.member).value(), vm.epoch, world.now()};
    if (!heir || vm.co_owner) return;
    if (vm.epoch != heir->epoch + 1 || world.host(heir->host).guard() == nullptr)
        return heir.reset();
    const Hypervisor& hypervisor = hypervisor_at(world, heir->host);
    const bool starts = hypervisor.start_ordered(vm.uuid) >= heir->shared;
    GuardedVm at_source = vm;
    at_source.epoch = heir->epoch;
    if (starts && !truth_.was_released(at_source)) judge_dependencies(world, truth_.state(), vm);
    if (starts || hypervisor.executes(vm.uuid)) heir.reset();
}

void StartOrderJudge::judge_dependencies(const World& world, const ClusterState& state,
                                         const GuardedVm& vm) {
    const Moment now = world.now();
    const ServiceOptions order = service_options(vm.settings);
    if (order.after.empty() ||
        (vm.move.index != 0 && vm.move.cause != MoveCause::storage && truth_.was_released(vm)))
        return;
    ++findings_.availability.ordered_starts;
    if (now - vms_[vm.uuid].needed_no_owner >= order.after_timeout * 9 / 10) return;
    for (const VmUuid& uuid : order.after) {
        const GuardedVm* other = state.vms.vm(uuid);
        if (other == nullptr || may_stay_without_disks(world, state, vm, *other)) continue;
        // The loss of the source upsets corosync and Ceph, so no host is steady for an heir.
        const std::optional<Heir>& heir = vms_[vm.uuid].heir;
        const bool fails_over_too = heir && is_owned(state, vm) &&
                                    vms_[uuid].assigned >= heir->shared &&
                                    has_willing_owner(world, truth_, *other);
        if (!fails_over_too && !is_surely_coming(world, state, *other)) continue;
        const Measure measure = measure_of(vm.uuid, uuid);
        follow(world, uuid, measure);
        const Moment was_up = vms_[uuid].ascents[measure].last_up;
        // A report about an earlier ownership says nothing about this one.
        const Moment counts_from =
            std::max(vms_[uuid].assigned, now - (measure ? running_known_for : health_known_for));
        const auto owner = owner_of(world, state, *other);
        // A host that has stood still sends its last report again.
        if (owner && world.host(*owner).paused_until() > counts_from) continue;
        if (was_up != Moment{} && was_up >= counts_from) continue;
        findings_.note({now, "start-order",
                        fmt::format("{} is to start before {} is up, and before its timeout",
                                    vm.name, other->name)});
    }
}

/// All VMs of a world have one size, so a node that takes this VM could take the other.
void StartOrderJudge::judge_priority(const World& world, const ClusterState& state,
                                     const GuardedVm& vm, std::size_t target) {
    for (const GuardedVm& other : state.vms.list) {
        if (other.settings.priority <= vm.settings.priority ||
            other.target_role != TargetRole::running || !other.failures.empty() ||
            other.drift.what != VmDrift::What::none || other.last_migration)
            continue;
        const OfVm& known = vms_[other.uuid];
        const auto owner = owner_of(world, state, other);
        // Its owner may not start it while Ceph counts a dead client, and has its room already.
        if (owner && world.has_stale_watch(other.uuid)) continue;
        const bool goes_first =
            owner ? known.executed < known.assigned && other.destination == no_member_id &&
                        world.now() - known.assigned < priority_holds_for &&
                        steady_.hospitable_for(world, *owner) > 2 * priority_holds_for
                  : service_options(other.settings).after.empty() && state.armed == Armed::yes &&
                        !vm.is_started_by_hand &&
                        is_wanted_on(state, other, world.host(target).self()) &&
                        steady_.hospitable_for(world, target) > 2 * priority_holds_for;
        if (goes_first)
            findings_.note({world.now(), "start-order",
                            fmt::format("{} is to start before {}, whose priority is higher",
                                        vm.name, other.name)});
    }
}

}  // namespace inquest::sim
