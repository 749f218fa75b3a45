#include "tests/sim/judges/way_down_judge.hpp"

#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A host knows by then that another one shuts down.
constexpr Duration announcing_takes = 3s;
/// A battery pays for this wait. It includes the 15 s in which a host's other services stop.
constexpr Duration longest_idle_stay = 1min;

}  // namespace

void WayDownJudge::object(const World& world, const std::string& what) {
    findings_.note({world.now(), "way-down", what});
}

/// No fault has struck since then, nor during a shutdown that still goes on.
bool WayDownJudge::is_orderly(const World& world, Moment since) const {
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Period leaving = departures_.leaving(host);
        if (leaving.end >= since) since = std::min(since, leaving.begin);
    }
    return world.vms() > 0 && departures_.calm_from() <= since;
}

void WayDownJudge::sampled(const World& world) {
    const Moment now = world.now();
    if (!is_orderly(world, now)) return;
    for (const GuardedVm& vm : truth_.state().vms.list) {
        const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
        if (!guest.service.host) continue;
        const auto pressed =
            hypervisor_at(world, *guest.service.host).domains().at(vm.uuid).button_pressed;
        if (guest.migrated == now || (pressed && now - *pressed <= guest.time_to_stop))
            last_progress_ = now;
    }
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Period leaving = departures_.leaving(host);
        if (departures_.follows_reboot(world, host)) awaited_reboot_[host] = now;
        const Moment idle_since = std::max({leaving.begin, last_progress_, awaited_reboot_[host]});
        if (leaving.has(now) && now - idle_since > longest_idle_stay)
            object(world,
                   host_name(world, host) +
                       " delays its shutdown, and no guest has been on its way for a minute");
    }
}

void WayDownJudge::happened(const World& world, const Event& event) {
    if (event.verb != Verb::power_off || !is_orderly(world, world.now())) return;
    for (const GuardedVm& vm : truth_.state().vms.list) {
        if (guests_.of(vm.uuid).service.host == event.nodes.front())
            object(world, fmt::format("{} loses its power while {} runs there",
                                      host_name(world, event.nodes.front()), vm.name));
    }
}

void WayDownJudge::harmed(const World& world, std::size_t host, const Harm& harm) {
    if (!is_orderly(world, harm.first_ordered)) return;
    if (harm.action == vmguard::VmAction::shut_down)
        judge_button(world, host, *truth_.state().vms.vm(harm.vm));
    else if (world.executing(harm.vm).empty())
        judge_power_cut(world, host, harm);
}

/// Could the host know by then that the VM goes down with the whole cluster?
bool WayDownJudge::is_known_to_stop(const GuardedVm& vm, std::size_t host, Moment when) const {
    const Period doomed = departures_.doomed(vm.uuid);
    const Period leaving = departures_.leaving(host);
    if (!doomed.has(when)) return vm.stops_with_cluster && !leaving.has(when);
    return !departures_.may_run_on(vm) &&
           (when - doomed.begin > announcing_takes || doomed.begin <= leaving.begin);
}

void WayDownJudge::judge_button(const World& world, std::size_t host, const GuardedVm& vm) {
    if (vm.target_role == TargetRole::stopped && !vm.stops_with_cluster) return;
    if (!is_known_to_stop(vm, host, world.now())) return;
    ++findings_.availability.orderly_stops;
    for (const GuardedVm& later : truth_.state().vms.list) {
        // Proxmox VE stops a guest without an order ahead of only those of its own node.
        const bool is_in_line = guests_.of(later.uuid).startup.order != no_start_order ||
                                world.host(host).executes(later.uuid, world.now());
        const bool follows = std::ranges::count(guests_.of(later.uuid).asked.after, vm.uuid) > 0 ||
                             (is_in_line && guests_.has_lower_order(vm.uuid, later.uuid));
        if (follows && !world.executing(later.uuid).empty() &&
            is_known_to_stop(later, host, world.now()))
            object(world, fmt::format("{} gets its button while {} runs, which starts after it",
                                      vm.name, later.name));
    }
}

void WayDownJudge::judge_power_cut(const World& world, std::size_t host, const Harm& harm) {
    const GuestHistory::OfVm& guest = guests_.of(harm.vm);
    const std::string deed =
        fmt::format("the guard of {} orders `{}` for {}", host_name(world, host), word(harm.action),
                    vm_name(harm.vm));
    const Duration granted = harm.ordered - harm.first_ordered;
    if (granted < guest.time_to_stop - 1s)
        object(world, fmt::format("{}, which has had {} s of its {} s to shut down", deed,
                                  granted / 1s, guest.time_to_stop / 1s));
    const Period& outage = guest.at[host].outage;
    if (outage.end > harm.first_ordered && outage.begin >= departures_.calm_from() &&
        !departures_.may_run_on(*truth_.state().vms.vm(harm.vm)))
        object(world, deed + ", whose storage was shut down first");
}

}  // namespace inquest::sim
