#include "tests/sim/swarm/draw_proxmox.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <numeric>

namespace inquest::sim {

void draw_proxmox(Dice& dice, Scenario& scenario, Duration length) {
    using namespace std::chrono_literals;
    if (scenario.furniture.vms == 0 || !dice.chance(35)) return;
    const auto add = [&](Event event) { insert_event(scenario.events, std::move(event)); };
    Nodes all(scenario.cluster.members.size());
    std::iota(all.begin(), all.end(), 0);
    add({.when = 1s, .verb = Verb::proxmox, .nodes = all});
    for (std::int64_t i = dice.between(1, 4); i > 0; --i) {
        Duration when = 3s + dice.between(0, length / 2 / 1ms) * 1ms;
        const std::size_t vm = 1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms));
        if (dice.chance(15)) {
            add({.when = when, .verb = Verb::qm_stop, .vms = {vm}});
            continue;
        }
        // The VM begins on the first of them.
        const Nodes ends{(vm - 1) % all.size(), dice.pick(all)};
        add({.when = when, .verb = Verb::qm_migrate, .nodes = {ends[1]}, .vms = {vm}});
        when += dice.between(500, 2500) * 1ms;
        if (dice.chance(20))
            add({.when = when, .verb = Verb::vm_move, .nodes = {ends[0]}, .vms = {vm}});
        const Verb fault =
            dice.pick(std::vector{Verb::guard_crash, Verb::crash, Verb::power_off, Verb::reboot});
        if (dice.chance(60)) add({.when = when, .verb = fault, .nodes = {dice.pick(ends)}});
    }
}

}  // namespace inquest::sim
