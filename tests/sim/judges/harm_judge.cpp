#include "tests/sim/judges/harm_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/judges/lost_service.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From the daemon's knowledge to the guard's order.
constexpr Duration ordering_takes = 1500ms;
/// A booted node that works with the quorum has shown its new boot by then.
constexpr Duration introduction_takes = 5s;

/// A target may fail this shortly before a restart without the source knowing.
constexpr Duration reporting_takes = 3s;

/// A source knows by then that its target has lost touch with the coordinator.
constexpr Duration noticing_takes = 11s;

/// The cluster knows by then that a host has changed for the better.
constexpr Duration settling_takes = 16s;

/// A source must not give up a target that the cluster still waits for.
Duration silence_noticed(const World& world) {
    return std::max(noticing_takes, world.cluster().timing.condemn_after + 2s + reporting_takes);
}

/// The longest stall that a host must outlast. With the default timings the manual promises 8 s,
/// whatever the watchdog. Otherwise it is two thirds of the timeout: 2 s with the short lease.
Duration stall_borne(const Timing& timing) {
    if (timing.condemn_after >= 10s && timing.lease >= 30s) return 8s;
    const Duration timeout = std::chrono::floor<std::chrono::seconds>((timing.watchdog - 1s) / 2);
    return std::min<Duration>(8s, timeout * 2 / 3);
}

/// Does its move allow a restart, and could the target run it?
bool may_restart(const World& world, const GuardedVm& vm) {
    const auto target = vm.destination == no_member_id ? std::nullopt : world.place(vm.destination);
    if (!target || vm.move.is_live_only || vm.move.is_cancelled) return false;
    const Host& machine = world.host(*target);
    if (!machine.runs() || !machine.is_up(world.now()) || machine.guard() == nullptr) return false;
    const Hypervisor& hypervisor = machine.guard()->hypervisor();
    return !hypervisor.hangs(world.now()) &&
           hypervisor.can_take(vm.uuid, images_of(vm.settings.definition.text()));
}

/// `acts-where-it-helps` judges a condemnation for lost storage.
HarmReason harm_under(const Condemnation& condemnation) {
    if (condemnation.cause == Cause::lost_storage) return HarmReason::lost_storage;
    return condemnation.requested_by.empty() ? HarmReason::condemned : HarmReason::person_asked;
}

/// Has the source confirmed this very copy in the ledger? The record of an earlier move may remain.
bool is_confirmed(const GuardedVm& vm, const Harm& harm) {
    return vm.last_migration && vm.last_migration->epoch >= harm.migration_epoch;
}

bool is_move_target(const ClusterState& state, MemberId member) {
    return std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return is_owned(state, vm) && vm.destination == member;
    });
}

}  // namespace

void HarmJudge::sampled(const World& world) {
    if (world.vms() == 0) return;
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Host& machine = world.host(host);
        OfHost& known = hosts_[host];
        if (machine.is_up(world.now())) known.executed = world.now();
        const bool has_guard = machine.guard() != nullptr && machine.guard()->runs();
        known.has_lost_guard = !has_guard || (known.has_lost_guard && !machine.runs());
        // The target of a move cannot tell without its guard whether the guest has arrived.
        if (machine.runs_vms() || owns_any(truth_.state(), machine.self()) ||
            (known.has_lost_guard && is_move_target(truth_.state(), machine.self())))
            known.had_vm = world.now();
        if (truth_.lease_lapsed(host) == world.now() && !truth_.is_disarmed(host))
            known.lease_enforced = world.now();
        if (world.now() - truth_.lease_renewed(host) >= ordering_takes)
            known.unrenewed = {truth_.lease_renewed(host), world.now()};
        watch_arrivals(world, host);
        watch_shutdown(world, host);
        if (!machine.runs()) continue;
        applied(world, host);
    }
    coordinator_ = world.coordinator();
    for (auto& [key, guest] : guests_) {
        if (guest.is_to_stop) guest.stop_wanted = world.now();
    }
}

void HarmJudge::watch_arrivals(const World& world, std::size_t host) {
    const auto leader = world.coordinator();
    const bool seems_in_touch =
        !leader || leader != coordinator_ || leader == host ||
        world.now() - truth_.daemon_started(host) <= sample_interval ||
        (truth_.reports_to(world, host, *leader) && truth_.reports_to(world, *leader, host));
    Moment& in_touch = hosts_[host].seemed_in_touch;
    if (seems_in_touch) in_touch = world.now();
    const Guard* guard = world.host(host).guard();
    if (guard == nullptr) return;
    for (const auto& [uuid, copy] : guard->hypervisor().domains()) {
        guests_[{host, uuid}].lacks_confirmation =
            copy.seen.handover && !copy.seen.handover->complete;
        guests_[{host, uuid}].is_blocklisted = copy.is_blocklisted;
        if (!copy.has_partial_memory || !is_active(copy.seen.run_state)) continue;
        const auto source = owner_of(world, truth_.state(), *truth_.state().vms.vm(uuid));
        const auto informed = source ? truth_.in_quorum_since(*source) : std::nullopt;
        guests_[{host, uuid}].is_sent_astray =
            informed && world.now() - std::max(in_touch, *informed) > silence_noticed(world);
    }
}

void HarmJudge::watch_shutdown(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const Moment now = world.now();
    OfHost& known = hosts_[host];
    if (machine.shutdown() == Host::Shutdown::none || machine.guard() == nullptr) {
        known.stayed = now;
        return;
    }
    const ClusterState& state = truth_.state();
    const Duration able_for = able_to_hand_over_for(world, host);
    const bool begins = now - known.stayed <= sample_interval;
    const Moment known_from = begins ? known.stayed : now + introduction_takes;
    for (const GuardedVm& vm : state.vms.list) {
        auto& refuges = guests_[{host, vm.uuid}].refuges;
        if (begins) refuges.clear();
        const bool can_leave = vm.drift.what == VmDrift::What::none &&
                               history_.of(vm.uuid).at[host].disks == Disks::answer &&
                               now - known.stayed < migration_timeout(vm.settings) * 9 / 10;
        for (std::size_t other = 0; other < world.size(); ++other) {
            const Duration calm = std::min(able_for, steady_.hospitable_for(world, other));
            const bool fits = can_leave && calm > Duration::zero() &&
                              is_wanted_on(state, vm, world.host(other).self()) &&
                              can_migrate(world, vm.uuid, host, other);
            if (refuges.contains(other))
                refuges[other] = fits ? std::min(refuges[other], known_from) : end_of_time;
            else if (fits && calm > settling_takes)
                refuges[other] = known_from;
        }
    }
}

Duration HarmJudge::able_to_hand_over_for(const World& world, std::size_t host) const {
    const AgreedMember* member = truth_.state().member(world.host(host).self());
    if (member == nullptr || member->keeps_vms || truth_.last_ready(host) != world.now()) return {};
    return world.now() - std::max({truth_.in_quorum_since(host).value(), truth_.lease_lapsed(host),
                                   steady_.coordinator_since()});
}

bool HarmJudge::had_refuge(std::size_t host, const Harm& harm) {
    return std::ranges::any_of(guests_[{host, harm.vm}].refuges, [&](const auto& refuge) {
        return refuge.second <= harm.first_ordered;
    });
}

/// The end of a lease is another reason, since that guest gets no button.
bool HarmJudge::goes_down_with_cluster(const World& world, std::size_t host,
                                       const Harm& harm) const {
    const Moment doomed_until = departures_.doomed(harm.vm).end;
    const bool has_had_button =
        harm.action == vmguard::VmAction::shut_down || harm.first_ordered < harm.ordered;
    return doomed_until != Moment{} && harm.first_ordered < doomed_until + noticing_takes &&
           has_had_button &&
           (world.host(host).shutdown() != Host::Shutdown::none ||
            !departures_.may_run_on(*truth_.state().vms.vm(harm.vm)));
}

/// By the host's own ledger: a committed wish remains a reason until the host hears of the next.
void HarmJudge::applied(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const ClusterState& state = machine.scribe().agreement().state();
    for (const GuardedVm& vm : state.vms.list) {
        if (vm.target_role == TargetRole::stopped)
            guests_[{host, vm.uuid}].stop_wanted = world.now();
        if (machine.scribe().agreement().is_caught_up())
            guests_[{host, vm.uuid}].is_to_stop = vm.target_role == TargetRole::stopped;
        if (may_restart(world, vm) &&
            truth_.reports_to(world, *world.place(vm.destination), host)) {
            guests_[{host, vm.uuid}].restart_allowed = world.now();
            guests_[{host, vm.uuid}].move_cause = vm.move.cause;
        }
    }
}

void HarmJudge::book(const World& world, HarmReason reason, const std::string& fault) {
    ++findings_.availability.of(reason);
    if (reason == HarmReason::no_reason) findings_.note({world.now(), "no-harm", fault});
}

// ---- Guests -------------------------------------------------------------------------------------

/// A host that works with the quorum, and has the guest's disks, must be acquitted as soon as no
/// order can hit it any more.
bool HarmJudge::condemnation_explains(const World& world, std::size_t host,
                                      const Harm& harm) const {
    const ClusterState& state = truth_.state();
    const Condemnation& condemnation = state.member(world.host(host).self())->condemnation.value();
    const auto back = truth_.in_quorum_since(host);
    if (!back || harm_under(condemnation) == HarmReason::person_asked ||
        condemnation.receipt != Receipt::none || !hypervisor_at(world, host).cut().empty())
        return true;
    Duration order_lasts{};
    for (const FenceDevice& device : state.devices)
        order_lasts = std::max(order_lasts, device.timeout);
    const Moment well_since = std::max(*back, history_.of(harm.vm).at[host].outage.end);
    return harm.ordered - well_since < order_lasts + settling_takes;
}

/// The guest writes disks that the ledger does not know, or has none on a host that gets no lease.
bool HarmJudge::may_be_about_to_lose(const World& world, std::size_t host, const Harm& harm) const {
    const Period unrenewed = hosts_.at(host).unrenewed;
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const Hypervisor::Domain* domain = hypervisor.active_domain(harm.vm);
    if (domain == nullptr || truth_.state().level < 5) return false;
    if (truth_.is_disarmed(host)) return false;
    const Host& machine = world.host(host);
    const GuardedVm* known =
        (machine.runs() ? machine.scribe().agreement().state() : truth_.state()).vms.vm(harm.vm);
    if (known != nullptr && images_of(known->settings.definition.text()) != domain->images)
        return !truth_.is_in_quorum(host) || unrenewed.end >= harm.ordered - ordering_takes;
    // No successor starts after a short gap.
    if (unrenewed.end < harm.ordered - ordering_takes ||
        unrenewed.end - unrenewed.begin < truth_.state().timing.condemn_after / 3)
        return false;
    // A read that hangs is all that a host sees of a cut at first.
    const GuestHistory::AtHost& here = history_.of(harm.vm).at[host];
    return std::max(here.outage.end, here.stuck_read.end) >= harm.ordered - ordering_takes ||
           !hypervisor.has_disks(domain->images, world.now());
}

HarmReason HarmJudge::reason_for(const World& world, std::size_t host, const Harm& harm) {
    const Host& machine = world.host(host);
    const auto was_true = [&](Moment last) {
        return last != Moment{} && last >= harm.ordered - ordering_takes;
    };
    if (was_true(guests_[{host, harm.vm}].stop_wanted)) return HarmReason::person_asked;
    // A guest whose storage stalls obeys the power button late, or has its power cut.
    const Moment allowed = guests_[{host, harm.vm}].restart_allowed;
    if (allowed != Moment{} && harm.first_ordered - allowed <= reporting_takes + ordering_takes) {
        const MoveCause cause = guests_[{host, harm.vm}].move_cause;
        if (cause == MoveCause::request && machine.shutdown() == Host::Shutdown::none)
            return HarmReason::person_asked;
        if (cause == MoveCause::storage &&
            has_lost_storage(world, truth_.state(), history_.of(harm.vm), host, harm.ordered))
            return HarmReason::lost_storage;
        if (cause == MoveCause::network && has_long_lost_uplink(world, host, harm.first_ordered) &&
            on_network_loss(truth_.state(), *truth_.state().vms.vm(harm.vm)) ==
                OnNetworkLoss::recover)
            return HarmReason::unreachable;
    }
    if (machine.shutdown() != Host::Shutdown::none && !had_refuge(host, harm))
        return HarmReason::shutdown;
    if (goes_down_with_cluster(world, host, harm)) return HarmReason::going_down;
    const ClusterState& state = truth_.state();
    const AgreedMember* member = state.member(machine.self());
    if (member != nullptr && member->condemnation)
        return condemnation_explains(world, host, harm) ? harm_under(*member->condemnation)
                                                        : HarmReason::no_reason;
    if (was_true(hosts_[host].lease_enforced)) return HarmReason::lease_ended;
    if (harm.action == vmguard::VmAction::pause && may_be_about_to_lose(world, host, harm))
        return HarmReason::lost_storage;
    if (guests_[{host, harm.vm}].is_blocklisted) return HarmReason::lost_storage;
    // A guest that has migrated in is in the right place, whichever node the planner prefers.
    const GuardedVm& vm = *state.vms.vm(harm.vm);
    const bool is_its_own = is_owned(state, vm) && vm.owner->member == machine.self() &&
                            vm.owner->incarnation == machine.life().incarnation;
    // A target that has just lost touch with the coordinator loses the VM to another node.
    if (harm.had_migrated && guests_[{host, harm.vm}].is_sent_astray) return HarmReason::no_reason;
    // The source's boot has ended before it could confirm the copy, so the copy may be outdated.
    if (harm.had_migrated && guests_[{host, harm.vm}].lacks_confirmation && is_its_own &&
        !is_confirmed(vm, harm))
        return HarmReason::misplaced;
    const bool is_taken = is_owned(state, vm) && !is_its_own && vm.epoch > harm.migration_epoch &&
                          !truth_.is_in_quorum(host);
    const bool is_superseded = is_taken || !world.executing(harm.vm).empty();
    if (harm.had_migrated ? is_superseded : !is_its_own) return HarmReason::misplaced;
    // The guard starts a crashed guest at once, before the ledger has counted that crash.
    if (history_.of(vm.uuid).has_crashed_too_often || health_.judge_restart(world, host, harm))
        return HarmReason::guest_failed;
    return HarmReason::no_reason;
}

void HarmJudge::harmed(const World& world, std::size_t host, const Harm& harm) {
    book(world, reason_for(world, host, harm),
         fmt::format("the guard of {} orders `{}` for {} without a reason", host_name(world, host),
                     word(harm.action), vm_name(harm.vm)));
}

// ---- Hosts --------------------------------------------------------------------------------------

void HarmJudge::resetting(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const Moment starved_from = world.now() - truth_.state().timing.watchdog;
    const std::string& name = host_name(world, host);
    const OfHost& known = hosts_[host];
    // No software can feed or close the watchdog of a machine that does not execute.
    if (machine.power() == Host::Power::hung ||
        world.now() - known.executed > stall_borne(world.cluster().timing))
        return book(world, HarmReason::host_stood_still, "");
    if (known.had_vm < starved_from)
        return book(world, HarmReason::no_reason,
                    name + " is reset by its watchdog, and neither owns nor runs a VM");
    book(world,
         known.lease_enforced >= starved_from ? HarmReason::lease_ended : HarmReason::no_reason,
         name + " is reset by its watchdog, and its lease did not have to end");
}

void HarmJudge::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    const auto* order = std::get_if<agreement::FenceRequest>(&action);
    if (order != nullptr && world.vms() > 0) orders_[order->id] = judge_order(world, host, *order);
}

/// By the asker's ledger; `orders-are-current` judges whether that is recent enough.
HarmJudge::Order HarmJudge::judge_order(const World& world, std::size_t by,
                                        const agreement::FenceRequest& order) const {
    const ClusterState& state = world.host(by).scribe().agreement().state();
    const AgreedMember* member = state.member(order.target);
    if (member == nullptr || !member->condemnation)
        return {.fault = order.node + " is fenced, and is not condemned"};
    if (!member->condemnation->requested_by.empty()) return {harm_under(*member->condemnation), ""};
    const std::size_t target = world.place(order.target).value();
    const Host& machine = world.host(target);
    const bool has_booted =
        machine.power() == Host::Power::on && machine.boot_tag() != member->boot_tag;
    const auto there_since = truth_.in_quorum_since(target);
    if (has_booted && there_since && world.now() - *there_since > introduction_takes)
        return {.fault = order.node + " has booted and is back, and is fenced for its old boot"};
    if (has_booted && truth_.is_in_boot_grace(world, by, member->condemnation->index))
        return {.fault = order.node + " boots with the others, and is fenced for its old boot"};
    return {HarmReason::condemned, ""};
}

void HarmJudge::fencing(const World& world, const FenceWork& work) {
    const auto order = orders_.find(work.order.id);
    if (order == orders_.end() || world.host(work.target).power() == Host::Power::off) return;
    book(world, order->second.reason, order->second.fault);
}

}  // namespace inquest::sim
