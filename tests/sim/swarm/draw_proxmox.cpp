#include "tests/sim/swarm/draw_proxmox.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <algorithm>
#include <numeric>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A task locks a VM, and often dies with the VM's first host, which may return soon.
void draw_lock(Dice& dice, Scenario& scenario, Duration length) {
    const auto add = [&](Event event) { insert_event(scenario.events, std::move(event)); };
    const std::size_t vm = 1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms));
    const Nodes host{(vm - 1) % scenario.cluster.members.size()};
    Duration when = 5s + dice.between(0, length / 2 / 1ms) * 1ms;
    add({.when = when,
         .verb = dice.chance(50) ? Verb::qm_lock : Verb::backup,
         .length = dice.length(5s, 60s),
         .vms = {vm}});
    when += dice.length(100ms, 5s);
    if (dice.chance(60)) add({.when = when, .verb = Verb::power_off, .nodes = host});
    when += dice.length(2s, 30s);
    if (dice.chance(70)) add({.when = when, .verb = Verb::start, .nodes = host});
    if (dice.chance(20)) add({.when = when + 5s, .verb = Verb::qm_unlock, .vms = {vm}});
}

/// A container has no QEMU, no agent and no kernel of its own.
void draw_container(Dice& dice, Scenario& scenario) {
    const std::size_t vm = 1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms));
    const auto names_it = [&](const Event& event) { return std::ranges::count(event.vms, vm) > 0; };
    std::erase_if(scenario.events, [&](const Event& event) {
        return names_it(event) &&
               (event.verb == Verb::qemu_hang || event.verb == Verb::guest_panic ||
                event.verb == Verb::qm_migrate);
    });
    for (Event& event : scenario.events) {
        if (names_it(event) && event.options.contains("health"))
            event.options["health"] = "tcp:192.0.2.80:80";
    }
    insert_event(scenario.events, {.when = 1s, .verb = Verb::container, .vms = {vm}});
}

}  // namespace

void draw_proxmox(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0 || !(scenario.ceph || dice.chance(15))) return;
    const auto add = [&](Event event) { insert_event(scenario.events, std::move(event)); };
    Nodes all(scenario.cluster.members.size());
    std::iota(all.begin(), all.end(), 0);
    add({.when = 1s, .verb = Verb::proxmox, .nodes = all});
    for (std::int64_t i = dice.pick(std::vector{0, 0, 0, 1, 1, 3}); i > 0; --i) {
        Duration when = 3s + dice.between(0, length / 2 / 1ms) * 1ms;
        const std::size_t vm = 1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms));
        if (dice.chance(15)) {
            add({.when = when, .verb = Verb::qm_stop, .vms = {vm}});
            if (dice.chance(60))
                add({.when = when + dice.length(1s, 20s), .verb = Verb::qm_start, .vms = {vm}});
            continue;
        }
        // The VM begins on the first of them.
        const Nodes ends{(vm - 1) % all.size(), dice.pick(all)};
        add({.when = when, .verb = Verb::qm_migrate, .nodes = {ends[1]}, .vms = {vm}});
        when += dice.between(500, 2500) * 1ms;
        if (dice.chance(20))
            add({.when = when, .verb = Verb::vm_move, .nodes = {ends[0]}, .vms = {vm}});
        const Verb fault = dice.pick(std::vector{Verb::guard_crash, Verb::crash, Verb::power_off,
                                                 Verb::reboot, Verb::corosync_cut});
        const Duration lasts = fault == Verb::corosync_cut ? dice.length(2s, 40s) : 0s;
        if (dice.chance(60))
            add({.when = when, .verb = fault, .nodes = {dice.pick(ends)}, .length = lasts});
    }
    if (!scenario.ceph) return;
    if (dice.chance(15)) draw_lock(dice, scenario, length);
    if (dice.chance(50)) draw_container(dice, scenario);
}

}  // namespace inquest::sim
