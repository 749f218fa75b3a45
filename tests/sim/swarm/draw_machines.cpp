#include "tests/sim/swarm/draw_machines.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <algorithm>
#include <numeric>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// The events of the first instant, `proxmox` and `container` describe the world, and stay.
void delay_events(Events& events, Duration by) {
    for (Event& event : events) {
        if (event.when > 0s && event.verb != Verb::proxmox && event.verb != Verb::container)
            event.when += by;
    }
    std::ranges::stable_sort(events, {}, &Event::when);
}

void give_identities(Scenario& scenario) {
    Nodes all(scenario.cluster.members.size());
    std::iota(all.begin(), all.end(), 0);
    insert_event(scenario.events, {.verb = Verb::bmc_identity, .nodes = all});
}

/// Nothing can tell swapped BMCs before their first probe, so the faults begin after it.
void draw_swapped_bmcs(Dice& dice, Scenario& scenario, Duration length) {
    constexpr Duration probed = 80s;
    Events& events = scenario.events;
    delay_events(events, probed);
    const Nodes both = dice.places(2, scenario.cluster.members.size());
    insert_event(events, {.verb = Verb::fence_swap, .nodes = both});
    const Duration mended = probed + dice.length(1ms, length);
    if (dice.chance(50))
        insert_event(events, {.when = mended, .verb = Verb::fence_mend, .nodes = both});
    if (dice.chance(50))
        insert_event(events, {.when = mended, .verb = Verb::fence_confirm, .nodes = {both[0]}});
}

/// The old machine runs on, and the faults begin while it may still do so.
void draw_replacement(Dice& dice, Scenario& scenario) {
    const Nodes node{dice.below(scenario.cluster.members.size())};
    const Duration removed = 10s + dice.length(3s, 20s);
    const Duration joined = removed + dice.length(2s, 10s);
    Events& events = scenario.events;
    delay_events(events, joined + 10s);
    insert_event(events, {.when = 10s, .verb = Verb::replace, .nodes = node});
    insert_event(events, {.when = removed, .verb = Verb::remove, .nodes = node});
    insert_event(events, {.when = joined, .verb = Verb::join, .nodes = node});
    insert_event(events, {.when = joined + 6s, .verb = Verb::fence_plan, .nodes = node});
}

void draw_older_copy(Dice& dice, Events& events) {
    const auto clone = std::ranges::find(events, Verb::clone_confirmed, &Event::verb);
    if (clone == events.end() || clone->when < 1s || !dice.chance(50)) return;
    const Duration copied = dice.between(1, clone->when / 1ms - 1) * 1ms;
    insert_event(events, {.when = copied, .verb = Verb::disk_copy, .nodes = clone->nodes});
}

}  // namespace

void draw_machines(Dice& dice, Scenario& scenario, Duration length) {
    draw_older_copy(dice, scenario.events);
    const std::vector<std::string>& levels = scenario.furniture.fence;
    const bool is_as_set_up = scenario.cluster.timing == Timing::founding() &&
                              scenario.outside.empty() && scenario.cluster.members.size() >= 3 &&
                              scenario.furniture.vms > 0 && std::ranges::count(levels, "self") > 0;
    const bool has_identities = std::ranges::count(levels, "bmc") > 0 && dice.chance(50);
    if (is_as_set_up && has_identities && dice.chance(25))
        draw_swapped_bmcs(dice, scenario, length);
    else if (is_as_set_up && !scenario.ceph && dice.chance(12))
        draw_replacement(dice, scenario);
    if (has_identities) give_identities(scenario);
}

}  // namespace inquest::sim
