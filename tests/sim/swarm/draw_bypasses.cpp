#include "tests/sim/swarm/draw_bypasses.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

void add(Events& events, const Event& event) {
    const auto later = [](Duration moment, const Event& e) { return moment < e.when; };
    events.insert(std::upper_bound(events.begin(), events.end(), event.when, later), event);
}

/// A changed disk matters at the VM's next start, so one often follows: its first node loses
/// power, or a person moves or restarts it.
void draw_sequel(Dice& dice, Scenario& scenario, const Event& change, Duration length) {
    const std::size_t nodes = scenario.cluster.members.size();
    const Duration when = std::min(change.when + dice.length(100ms, 12s), length - 1ms);
    const Duration then = std::min(when + dice.length(500ms, 20s), length - 1ms);
    const auto kind = dice.below(100);
    if (kind < 40) {
        const Nodes home{(change.vms.front() - 1) % nodes};
        add(scenario.events, {.when = when, .verb = Verb::power_off, .nodes = home});
        add(scenario.events, {.when = then, .verb = Verb::start, .nodes = home});
    } else if (kind < 55) {
        const Nodes to{dice.below(nodes)};
        add(scenario.events, {.when = when, .verb = Verb::vm_move, .nodes = to, .vms = change.vms});
    } else if (kind < 70) {
        add(scenario.events, {.when = when, .verb = Verb::vm_stop, .vms = change.vms});
        add(scenario.events, {.when = then, .verb = Verb::vm_start, .vms = change.vms});
    }
    if (dice.chance(15))
        add(scenario.events, {.when = then, .verb = Verb::vm_start_from_agreed, .vms = change.vms});
}

void draw_virsh(Dice& dice, Scenario& scenario, Duration length) {
    Event event;
    event.when = dice.between(0, length * 7 / 8 / 1ms) * 1ms;
    event.verb = dice.pick(std::vector{Verb::snapshot, Verb::pivot, Verb::virsh_start});
    event.vms = {1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms))};
    if (event.verb == Verb::pivot) event.word = dice.chance(50) ? "shared" : "local";
    if (event.verb == Verb::virsh_start)
        event.nodes = {dice.below(scenario.cluster.members.size())};
    add(scenario.events, event);
    if (event.verb != Verb::virsh_start) draw_sequel(dice, scenario, event, length);
}

void draw_clone(Dice& dice, Scenario& scenario, Duration length) {
    Event event;
    event.when = dice.between(0, length * 7 / 8 / 1ms) * 1ms;
    event.verb = dice.chance(75) ? Verb::clone_confirmed : Verb::clone;
    event.nodes = {dice.below(scenario.cluster.members.size())};
    add(scenario.events, event);
}

}  // namespace

void draw_bypasses(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0) return;
    if (dice.chance(30)) draw_clone(dice, scenario, length);
    if (!dice.chance(50)) return;
    for (std::int64_t i = dice.between(1, 4); i > 0; --i) draw_virsh(dice, scenario, length);
}

/// The VM's node often fails or falls silent first, and may boot while it is cut off.
void draw_unguarded(Dice& dice, Scenario& scenario, Duration length) {
    const std::size_t nodes = scenario.cluster.members.size();
    if (scenario.furniture.vms == 0 || nodes < 3 || !dice.chance(15) ||
        std::ranges::count(scenario.events, Verb::proxmox, &Event::verb) > 0)
        return;
    const std::vector vms{static_cast<std::size_t>(scenario.furniture.vms) + 1};
    const Nodes home{dice.below(nodes)};
    const Nodes other{(home.front() + 1 + dice.below(nodes - 1)) % nodes};
    Duration when = 2s;
    const auto then = [&](Duration most, Event event) {
        when = event.when = std::min(when + dice.length(1s, most), length - 1ms);
        add(scenario.events, event);
    };
    Event cut{.verb = Verb::cut, .nodes = home};
    cut.ways = Ways::both;
    for (std::size_t node = 0; node < nodes; ++node) {
        if (node != home.front()) cut.to.push_back(node);
    }
    then(3s, {.verb = Verb::virsh_create, .nodes = home, .vms = vms});
    when += 3s;
    const Verb fault = dice.pick(std::vector{Verb::power_off, Verb::stop, Verb::cut});
    then(5s, fault == Verb::cut ? cut : Event{.verb = fault, .nodes = home});
    when += 5s;
    if (fault == Verb::power_off) then(3s, {.verb = Verb::confirm_off, .nodes = home});
    then(8s, {.verb = Verb::vm_guard_new, .nodes = other, .vms = vms});
    then(3s, {.verb = Verb::vm_start, .vms = vms});
    if (fault == Verb::power_off && dice.chance(50)) then(2s, cut);
    if (fault != Verb::cut) then(5s, {.verb = Verb::start, .nodes = home});
}

}  // namespace inquest::sim
