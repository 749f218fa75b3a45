#include "tests/sim/judges/truth_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "tests/sim/world/guard_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration asked_every = 1s;
/// A listing counts for 3 s and a member's report for 5 s; each is made once a second.
constexpr Duration may_lag = 10s;

bool is_paused(const Host& host, const GuardedVm& vm, Moment now) {
    if (host.guard() == nullptr) return false;
    const Hypervisor& hypervisor = host.guard()->hypervisor();
    const Hypervisor::Domain* domain = hypervisor.active_domain(vm.uuid);
    if (domain == nullptr) return false;
    if (domain->seen.run_state != vmguard::ListedVm::RunState::running) return true;
    // Such a guest stands still, and its monitor behaves as in a blocked switchover.
    return hypervisor.pve() != nullptr && domain->qemu_hang.has(now) &&
           (vm.co_owner || hypervisor.is_migrating(vm.uuid)) &&
           !hypervisor.is_qemu_silent(vm.uuid, now);
}

std::optional<std::size_t> shown_owner(const World& world, const ClusterState& state,
                                       const GuardedVm& vm, const guests::VmSummary& shown) {
    return shown.later_owner == no_member_id ? owner_of(world, state, vm)
                                             : world.place(shown.later_owner);
}

/// The longest wait for its turn that the administrator has asked for.
Duration asked_wait(const ClusterState& state, const GuardedVm& vm) {
    const ServiceOptions options = service_options(vm.settings);
    Duration delays{};
    for (const GuardedVm& other : state.vms.list) {
        if (&other != &vm && other.startup.order <= vm.startup.order)
            delays += other.startup.up_seconds * 1s;
    }
    return options.after.empty() ? delays : options.after_timeout;
}

/// That wait comes on top of the failover, as far as the VM has spent it without an owner. A node
/// looks at it every 15 s, by a clock that may be slow.
Duration order_allowance(const ClusterState& state, const GuardedVm& vm, Duration unowned) {
    if (unowned == Duration::zero()) return {};
    return std::min(unowned + 15s, asked_wait(state, vm)) * 11 / 10;
}

/// The slowest failover: the longest detection, every level until its timeout, and a minute for the
/// start. Then the time in which the node learns of the outage, and a little for its clock.
Duration alert_bound(const ClusterState& state) {
    const Timing& timing = state.timing;
    const Duration own_reset = timing.lease + timing.watchdog + timing.margin;
    Duration slowest = own_reset;
    for (const AgreedMember& member : state.members) {
        Duration all = member.fence.delay;
        for (const FenceLevel& level : member.fence.levels) {
            Duration longest = has_self_fencing(level) ? own_reset : Duration::zero();
            for (const FenceMethod& part : level) {
                if (const FenceDevice* device = state.device(part.device))
                    longest = std::max(longest, device->timeout + 5s);
            }
            all += longest;
        }
        slowest = std::max(slowest, all);
    }
    const Duration detection =
        timing.condemn_after + std::max(timing.boot_grace, deafness_borne(timing) + 5s);
    return detection + slowest + 1min + may_lag + 5s;
}

}  // namespace

/// Also between two samples, since a move or a failover can be over by the next one.
void TruthJudge::follow_vms(const World& world) {
    for (const GuardedVm& vm : truth_.state().vms.list) {
        History& history = vms_[vm.uuid];
        const Nodes where = world.executing(vm.uuid);
        for (const std::size_t host : where) {
            if (!world.host(host).guard()->hypervisor().is_qemu_silent(vm.uuid, world.now()))
                history.executed[host] = world.now();
        }
        for (std::size_t host = 0; host < world.size(); ++host) {
            if (!world.host(host).executes(vm.uuid, world.now()))
                history.absent[host] = world.now();
            if (is_paused(world.host(host), vm, world.now())) history.paused[host] = world.now();
        }
        if (where.empty()) history.was_down = world.now();
        if (where.empty() && vm.target_role == TargetRole::running) continue;
        history.was_fine = world.now();
        history.unowned = {};
        history.alert_due.clear();
    }
}

void TruthJudge::sampled(const World& world) {
    if (world.vms() == 0) return;
    follow_vms(world);
    for (const GuardedVm& vm : truth_.state().vms.list) {
        if (!is_owned(truth_.state(), vm)) vms_[vm.uuid].unowned += sample_interval;
    }
    if ((world.now() - dawn) % asked_every != Duration::zero()) return;
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Host& machine = world.host(host);
        if (!machine.is_member() || !machine.awake(world.now()) || !machine.guard_line()) continue;
        judge_list(world, host);
        judge_alerts(world, host);
    }
}

void TruthJudge::judge_list(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const agreement::Agreement& agreement = machine.scribe().agreement();
    guests::VmOverview picture = guests::overview_of(
        agreement.state(), machine.guard_line()->view(), agreement.vm_hosts(),
        machine.clock().since_boot(world.now()), machine.clock().realtime(world.now()) / 1s);
    picture.is_in_quorum = agreement.coordinator() != no_member_id &&
                           machine.lease_remaining(world.now()) > Duration::zero();
    picture.is_behind = agreement.ledger().is_behind();
    for (const GuardedVm& vm : picture.state.vms.list) {
        const guests::VmSummary shown = guests::summary_of(picture, vm);
        // A guest that is stopping may or may not execute.
        if (shown.state == "unknown" || shown.state == "stopping") {
            ++findings_.availability.unknown;
            judge_vagueness(world, host, vm, shown.state);
            continue;
        }
        ++findings_.availability.claims;
        History& history = vms_[vm.uuid];
        Moment was_so = history.was_down;
        const auto owner = shown_owner(world, picture.state, vm, shown);
        // The true owner may be starting it while a fenced host still executes an old copy.
        if (owner && owner == owner_of(world, truth_.state(), *truth_.state().vms.vm(vm.uuid)))
            was_so = history.absent[*owner];
        if (shown.state == "running" || shown.state == "paused") {
            const auto at =
                owner ? owner : world.place(picture.view.unowned_runner(vm.uuid, picture.now));
            was_so = (shown.state == "running" ? history.executed : history.paused)[at.value()];
            const auto co_owner =
                vm.co_owner ? world.place(vm.co_owner->boot.member) : std::nullopt;
            if (co_owner && shown.why.starts_with("on " + host_name(world, *co_owner) + ","))
                was_so = history.executed[*co_owner];
        }
        if (world.now() - was_so <= may_lag) continue;
        const auto last = std::exchange(history.shown_wrong[host], world.now());
        // A node that has just found its coordinator again gets a second to catch up.
        if (world.now() - last > asked_every) continue;
        findings_.note(
            {world.now(), "truth",
             fmt::format("{} has shown {} as {} ({}) for over {} s, and it is not",
                         host_name(world, host), vm.name, shown.state, shown.why, may_lag / 1s)});
    }
}

void TruthJudge::judge_vagueness(const World& world, std::size_t host, const GuardedVm& vm,
                                 std::string_view shown) {
    const Moment now = world.now();
    const auto is_in_sight = [&](std::size_t other) {
        if (steady_.steady_for(world, other) < asked_every ||
            (other != host && !truth_.reports_to(world, other, host)))
            return false;
        const Hypervisor::Domain* domain = hypervisor_at(world, other).active_domain(vm.uuid);
        return domain == nullptr || !domain->qemu_hang.has(now);
    };
    const auto owner = owner_of(world, truth_.state(), *truth_.state().vms.vm(vm.uuid));
    if (!is_in_sight(host) || !is_in_sight(owner.value_or(host)) ||
        (vm.co_owner && !is_in_sight(world.place(vm.co_owner->boot.member).value())))
        return;
    // Only the ledger tells why a VM has no guest, and this node cannot ask for what it lacks.
    const auto coordinator = world.coordinator();
    if (shown == "unknown" && vm.epoch < truth_.state().vms.vm(vm.uuid)->epoch && coordinator &&
        coordinator != host && !truth_.reports_to(world, host, *coordinator) &&
        world.executing(vm.uuid).empty())
        return;
    Period& vague = vms_[vm.uuid].vague[host];
    vague = {now - vague.end > asked_every ? now : vague.begin, now};
    // A guest has a minute to obey its power button, unless a person has set another time.
    const Duration button =
        std::max<Duration>({1min, vm.settings.shutdown_timeout, vm.startup.down_seconds * 1s}) *
        11 / 10;
    const Duration bound = 2 * may_lag + (shown == "stopping" ? 2 * button : 0s);
    if (now - vague.begin > bound)
        findings_.note({now, "truth",
                        fmt::format("{} has shown {} as {} for {} s, and no fault hides its state",
                                    host_name(world, host), vm.name, shown, bound / 1s)});
}

/// A daemon measures from its own start, and goes by its own ledger.
void TruthJudge::judge_alerts(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const ClusterState& state = machine.scribe().agreement().state();
    const Duration bound = alert_bound(state);
    for (auto& [uuid, history] : vms_) {
        if (state.vms.vm(uuid) == nullptr) history.unwanted[host] = world.now();
    }
    for (const GuardedVm& vm : state.vms.list) {
        History& history = vms_[vm.uuid];
        if (vm.target_role != TargetRole::running) history.unwanted[host] = world.now();
        const Moment since = std::max({history.was_fine, history.unwanted[host],
                                       truth_.daemon_started(host), machine.paused_until()});
        if (world.now() - since <= bound) continue;
        if (world.now() - since <= bound + order_allowance(state, vm, history.unowned) &&
            !machine.guard_line()->has_alerted(vm.uuid))
            continue;
        if (!history.alert_due.insert(host).second) continue;
        ++findings_.availability.alerts;
        if (machine.guard_line()->has_alerted(vm.uuid)) continue;
        findings_.note({world.now(), "truth",
                        fmt::format("{} has been down for {} s, and {} has raised no alert",
                                    vm.name, bound / 1s, host_name(world, host))});
    }
}

}  // namespace inquest::sim
