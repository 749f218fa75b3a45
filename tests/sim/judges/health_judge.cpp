#include "tests/sim/judges/health_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From one result to the next: the pause, a connection and a question to the agent that time out.
constexpr Duration check_round = 13s;
/// The 5 s of the manual, and the way to the guard.
constexpr Duration uplink_noticed_within = 8s;
/// Beyond its timeout: the first failure, a second one to compare the activity, and the last one.
constexpr Duration health_restart_takes = 5s + 4 * check_round;
/// A guest may still obey its power button for this long, and is left alone meanwhile.
constexpr Duration button_awaited = 2min;
/// The reports about a VM on another host have expired by then.
constexpr Duration dependency_noticed_within = 16s;

}  // namespace

// ---- What happens -------------------------------------------------------------------------------

void HealthJudge::happened(const World&, const Event& event) {
    has_clock_stepped_ = has_clock_stepped_ || event.verb == Verb::clock_step;
}

void HealthJudge::agreed(const World&, std::size_t, const agreement::Action& action) {
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_) return;
    entry_seen_ = applied->index;
    if (const auto* wanted = std::get_if<VmTargetSet>(&applied->entry.body))
        restarts_[wanted->uuid].for_health = 0;
}

void HealthJudge::harmed(const World&, std::size_t host, const Harm& harm) {
    const auto watched = watched_.find({host, harm.vm});
    if (watched != watched_.end() && watched->second.last_justified != Moment{})
        ++restarts_[harm.vm].possible;
}

void HealthJudge::sampled(const World& world) {
    for (const GuardedVm& vm : truth_.state().vms.list) {
        if (vm.settings.options.empty()) continue;
        for (std::size_t host = 0; host < world.size(); ++host) {
            if (world.host(host).guard() == nullptr) continue;
            if (const auto* domain = hypervisor_at(world, host).active_domain(vm.uuid))
                watch(world, host, vm, *domain);
        }
    }
}

void HealthJudge::watch(const World& world, std::size_t host, const GuardedVm& vm,
                        const Hypervisor::Domain& domain) {
    const Moment now = world.now();
    const ServiceOptions& options = guests_.of(vm.uuid).asked;
    Watched& watched = watched_[{host, vm.uuid}];
    if (watched.pid != domain.seen.pid || watched.check != options.health)
        watched = {.pid = domain.seen.pid,
                   .check = options.health,
                   .earlier_passes = domain.checks.passes,
                   .restart_not_due = now};
    if (options.health.empty()) return;
    if (std::exchange(watched.timeout, options.health_timeout) != options.health_timeout)
        watched.restart_not_due = now;
    watched.earlier_passes = std::min(watched.earlier_passes, domain.checks.passes);
    if (std::exchange(watched.last_pass, domain.checks.last_pass) != domain.checks.last_pass)
        watched.failed_for = {};
    const bool fails =
        domain.guest.hung_since ||
        (options.health != "agent" && hypervisor_at(world, host).service_fails(vm.uuid, now));
    if (fails) {
        watched.failed_for += sample_interval;
        watched.last_failing = now;
    }
    if (guests_.of(vm.uuid).service.lack < Lack::service) watched.last_deaf = now;
    const bool is_excused = follow_excuses(world, host, vm, domain, watched);
    watched.objection = objection(world, vm, domain, watched);
    if (!truth_.is_disarmed(host)) watched.last_armed = now;
    if (watched.objection.empty()) watched.last_justified = now;
    if (!fails || is_excused || !must_count(world, host, vm, domain, watched))
        watched.restart_not_due = now;
    const Duration bound = options.health_timeout * 11 / 10 + health_restart_takes;
    if (now - watched.restart_not_due > bound)
        findings_.note({now, "health-restarts",
                        fmt::format("{} has failed for {} s on {}, and is not restarted", vm.name,
                                    bound / 1s, host_name(world, host))});
}

bool HealthJudge::may_lack_dependency(const World& world, const VmUuid& vm) const {
    std::vector<VmUuid> needed{vm};
    for (std::size_t next = 0; next < needed.size(); ++next) {
        const ServiceOptions& asked = guests_.of(needed[next]).asked;
        for (const VmUuid& other : asked.after) {
            const GuestHistory::OfVm& guest = guests_.of(other);
            if (guest.service.lack != Lack::nothing || guest.migrated == world.now()) return true;
            const std::size_t host = guest.service.host.value();
            const Hypervisor::Domain* domain = hypervisor_at(world, host).active_domain(other);
            if (domain == nullptr || steady_.steady_for(world, host) < dependency_noticed_within ||
                world.now() - domain->guest.booted < asked.after_delay.value_or(0s))
                return true;
            if (std::ranges::count(needed, other) == 0) needed.push_back(other);
        }
    }
    return false;
}

/// The other end of a migration has a process of the VM, or is in no state to say that it has none.
bool HealthJudge::may_have_copy_elsewhere(const World& world, const GuardedVm& vm) const {
    const auto other = vm.co_owner ? world.place(vm.co_owner->boot.member) : std::nullopt;
    return other &&
           (guests_.of(vm.uuid).at[*other].had_process == world.now() ||
            steady_.steady_for(world, *other) < check_round || !takes_orders(world, *other));
}

/// True if anything excuses a failed check now.
bool HealthJudge::follow_excuses(const World& world, std::size_t host, const GuardedVm& vm,
                                 const Hypervisor::Domain& domain, Watched& watched) const {
    const Moment now = world.now();
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const bool needs_uplink = watched.check != "agent";
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    const bool lacks_dependency = std::ranges::any_of(guest.asked.after, [&](const VmUuid& other) {
        return guests_.of(other).service.lack <= Lack::disks;
    });
    const Excuse excuses[] = {
        {"a VM of its --after that is down", lacks_dependency, dependency_noticed_within},
        {"a copy that another host may have", may_have_copy_elsewhere(world, vm), 2s},
        {"a hypervisor that hangs", hypervisor.hangs(now), check_round},
        {"a migration", hypervisor.is_migrating(domain.seen.uuid), 0s},
        {"a pause", !hypervisor.executes(domain.seen.uuid), 2s},
        {"a lost uplink", needs_uplink && hypervisor.uplink_outage().has(now),
         uplink_noticed_within},
        {"trouble with its storage", guest.at[host].disks >= Disks::fail, 7s},
        {"a write that waits",
         guest.at[host].disks == Disks::hold_writes && !domain.guest.hung_since, check_round},
        {"a backup", domain.guest.backup.has(now), check_round},
        {"a silent QEMU", domain.qemu_hang.has(now), check_round}};
    for (const Excuse& excuse : excuses) {
        if (!excuse.is_true) {
            watched.excused_since.erase(excuse.name);
            continue;
        }
        Moment& since = watched.excused_since.try_emplace(excuse.name, now).first->second;
        if (!world.host(host).is_up(now)) since = now;
        if (now - since < excuse.noticed_within * 11 / 10) continue;
        watched.last_excused = now;
        watched.last_excuse = excuse.name;
    }
    // A host without corosync could not start the guest again, but that explains no failed check.
    const bool has_corosync = hypervisor.has_corosync_quorum(now);
    if (has_corosync || !world.host(host).is_up(now)) watched.had_corosync = now;
    return !watched.excused_since.empty() || !has_corosync;
}

// ---- Only when ----------------------------------------------------------------------------------

/// A tenth of the timeout is for clocks that drift.
std::string HealthJudge::objection(const World& world, const GuardedVm& vm,
                                   const Hypervisor::Domain& domain, const Watched& watched) const {
    const Moment now = world.now();
    const Duration timeout = guests_.of(vm.uuid).asked.health_timeout * 9 / 10;
    if (domain.checks.passes == 0) return "it has not passed its check in this boot";
    if (now - domain.checks.last_pass < timeout) return "it has passed within its timeout";
    if (watched.last_excused != Moment{} && now - watched.last_excused < timeout - 1s)
        return watched.last_excuse + " excuses it";
    if (now - watched.last_failing > check_round ||
        watched.failed_for < timeout - uplink_noticed_within)
        return "the guest itself has not failed for its timeout";
    return "";
}

bool HealthJudge::judge_restart(const World& world, std::size_t host, const Harm& harm) {
    const auto found = watched_.find({host, harm.vm});
    if (found == watched_.end() || found->second.check.empty() || harm.had_migrated ||
        harm.action == vmguard::VmAction::pause)
        return false;
    const Watched& watched = found->second;
    const GuardedVm& vm = *truth_.state().vms.vm(harm.vm);
    const CheckRecord& checks = hypervisor_at(world, host).domains().at(harm.vm).checks;
    const bool is_justified =
        watched.last_justified != Moment{} && watched.last_justified >= harm.ordered - 1s;
    std::string why = is_justified ? "" : watched.objection;
    if (truth_.state().armed == Armed::no && watched.last_armed < harm.ordered - 1s)
        why = "the cluster is disarmed";
    if (!hypervisor_at(world, host).has_corosync_quorum(world.now()) &&
        harm.ordered - watched.had_corosync > check_round * 11 / 10)
        why = "its host lacks corosync, and could not start it again";
    if (why.empty() && checks.passes > 0 && checks.last_screenshot <= checks.last_pass)
        why = "nobody has asked for a screenshot";
    if (why.empty() && harm.action == vmguard::VmAction::destroy &&
        harm.first_ordered == harm.ordered && harm.ordered - watched.last_deaf > 2 * check_round)
        why = "it would have obeyed its power button";
    // No run lasts the hour after which a restart is available again, unless a clock steps.
    if (++restarts_[harm.vm].for_health > vm.settings.restarts.most && !has_clock_stepped_ &&
        world.now() - dawn < vm.settings.restarts.window)
        why = "it has no restart left";
    if (!why.empty())
        findings_.note({world.now(), "health-restarts",
                        fmt::format("the guard of {} powers {} off, although {}",
                                    host_name(world, host), vm.name, why)});
    return true;
}

// ---- When ---------------------------------------------------------------------------------------

/// It takes two passes, since the guard may rightly discard one that was under way.
bool HealthJudge::must_count(const World& world, std::size_t host, const GuardedVm& vm,
                             const Hypervisor::Domain& domain, const Watched& watched) {
    const ClusterState& state = truth_.state();
    const bool is_at_work = !domain.guest.hung_since && domain.guest.overload.has(world.now());
    const bool may_shut_down =
        domain.button_pressed && world.now() - *domain.button_pressed < button_awaited;
    return domain.checks.passes >= watched.earlier_passes + 2 && !is_at_work && !may_shut_down &&
           state.armed == Armed::yes && owner_of(world, state, vm) == host &&
           vm.target_role == TargetRole::running && vm.destination == no_member_id &&
           restarts_[vm.uuid].possible < vm.settings.restarts.most &&
           steady_.steady_for(world, host) > 5s && !may_lack_dependency(world, vm.uuid) &&
           is_wanted_on(state, vm, world.host(host).self()) && !is_locked_by_person(world, vm.uuid);
}

}  // namespace inquest::sim
