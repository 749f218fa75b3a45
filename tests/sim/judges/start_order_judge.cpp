#include "tests/sim/judges/start_order_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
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

bool would_pass(const Hypervisor& hypervisor, const GuardedVm& vm, Moment now) {
    if (service_options(vm.settings).health != "agent")
        return hypervisor.ask_service(vm.uuid, now) == ServiceAnswer::accepts;
    return hypervisor.inspect(vm.uuid, now).agent == vmguard::GuestState::Agent::answers;
}

bool goes_by_health(const GuardedVm& vm, std::optional<Duration> delay) {
    return !delay && !service_options(vm.settings).health.empty();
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
        if (is_owned(state, vm) || vm.target_role != TargetRole::running)
            vms_[vm.uuid].needed_no_owner = world.now();
        follow(world, vm, Duration::zero());
        const ServiceOptions order = service_options(vm.settings);
        for (const VmUuid& uuid : order.after) {
            if (const GuardedVm* other = state.vms.vm(uuid))
                follow(world, *other, order.after_delay);
        }
    }
}

void StartOrderJudge::follow(const World& world, const GuardedVm& vm,
                             std::optional<Duration> delay) {
    const Moment now = world.now();
    OfVm& known = vms_[vm.uuid];
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (!world.host(host).executes(vm.uuid, now)) continue;
        const Hypervisor& hypervisor = hypervisor_at(world, host);
        const Duration needed = delay.value_or(Duration::zero());
        if (now - hypervisor.active_domain(vm.uuid)->guest.booted >=
            needed * 9 / 10 - sample_interval)
            known.had_run_for[needed] = now;
        if (!goes_by_health(vm, delay)) continue;
        known.was_healthy =
            std::max(known.was_healthy, hypervisor.active_domain(vm.uuid)->checks.last_pass);
        if (would_pass(hypervisor, vm, now)) known.was_healthy = now;
    }
}

/// The delay counts again after a migration, and after a restart of the guard.
bool StartOrderJudge::is_surely_up(const World& world, const GuardedVm& vm,
                                   std::optional<Duration> delay) const {
    const Moment now = world.now();
    const auto owner = owner_of(world, truth_.state(), vm);
    if (!owner || !world.host(*owner).executes(vm.uuid, now) ||
        vm.target_role != TargetRole::running || vm.destination != no_member_id)
        return false;
    const Hypervisor& hypervisor = hypervisor_at(world, *owner);
    const Hypervisor::Domain& domain = *hypervisor.active_domain(vm.uuid);
    const Duration ran = std::min(now - domain.launched, steady_.steady_for(world, *owner));
    if (ran <= delay.value_or(Duration::zero()) * 11 / 10 || domain.qemu_hang.has(now) ||
        domain.button_pressed)
        return false;
    return !goes_by_health(vm, delay) ||
           (domain.checks.passes > 0 && now - domain.checks.last_pass < 7s &&
            would_pass(hypervisor, vm, now));
}

bool StartOrderJudge::may_wait(const World& world, const GuardedVm& vm) const {
    const ClusterState& state = truth_.state();
    const ServiceOptions order = service_options(vm.settings);
    if (is_owned(state, vm)) return false;
    if (vm.last_migration && vm.last_migration->epoch == vm.epoch) {
        const std::size_t target = world.place(vm.last_migration->member).value();
        if (steady_.steady_for(world, target) > Duration::zero() &&
            hypervisor_at(world, target).active_domain(vm.uuid) != nullptr)
            return false;
    }
    return std::ranges::any_of(order.after, [&](const VmUuid& uuid) {
        const GuardedVm* other = state.vms.vm(uuid);
        return other != nullptr && !is_surely_up(world, *other, order.after_delay);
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

void StartOrderJudge::judge_dependencies(const World& world, const ClusterState& state,
                                         const GuardedVm& vm) {
    const Moment now = world.now();
    const ServiceOptions order = service_options(vm.settings);
    if (order.after.empty()) return;
    ++findings_.availability.ordered_starts;
    if (now - vms_[vm.uuid].needed_no_owner >= order.after_timeout * 9 / 10) return;
    for (const VmUuid& uuid : order.after) {
        const GuardedVm* other = state.vms.vm(uuid);
        if (other == nullptr) continue;
        follow(world, *other, order.after_delay);
        const bool by_health = goes_by_health(*other, order.after_delay);
        const Moment was_up =
            by_health ? vms_[uuid].was_healthy
                      : vms_[uuid].had_run_for[order.after_delay.value_or(Duration::zero())];
        // A report about an earlier ownership says nothing about this one.
        const Moment counts_from =
            std::max(vms_[uuid].assigned, now - (by_health ? health_known_for : running_known_for));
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
        const bool goes_first =
            owner ? known.executed < known.assigned && other.destination == no_member_id &&
                        world.now() - known.assigned < priority_holds_for &&
                        steady_.hospitable_for(world, *owner) > 2 * priority_holds_for
                  : service_options(other.settings).after.empty() && state.armed == Armed::yes &&
                        !vm.is_started_by_hand &&
                        steady_.hospitable_for(world, target) > 2 * priority_holds_for;
        if (goes_first)
            findings_.note({world.now(), "start-order",
                            fmt::format("{} is to start before {}, whose priority is higher",
                                        vm.name, other.name)});
    }
}

}  // namespace inquest::sim
