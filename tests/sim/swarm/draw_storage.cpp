#include "tests/sim/swarm/draw_storage.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

Event storage_fault(Dice& dice, const Scenario& scenario, Duration length) {
    const std::size_t nodes = scenario.cluster.members.size();
    Event event{.when = dice.between(length / 8 / 1ms, length * 5 / 8 / 1ms) * 1ms};
    event.verb =
        dice.pick(std::vector{Verb::storage_stall, Verb::storage_stall, Verb::storage_stall,
                              Verb::storage_errors, Verb::storage_holds_writes, Verb::stuck_read});
    event.nodes = dice.places(dice.chance(75) ? 1 : 1 + dice.below(nodes), nodes);
    const char* first = scenario.ceph ? "ceph" : "san";
    event.word = dice.pick(std::vector<const char*>{first, first, "nas", ""});
    event.length = dice.chance(60) ? 1h : dice.length(10s, 80s);
    return event;
}

/// Around that time a VM moves to the host or from it, or another host goes away.
Event coincidence(Dice& dice, Scenario& scenario, const Event& fault) {
    const std::size_t nodes = scenario.cluster.members.size();
    const std::size_t host = fault.nodes.front();
    const std::size_t other = (host + 1 + dice.below(nodes - 1)) % nodes;
    const Duration later = fault.when + dice.length(1s, 30s);
    const auto kind = dice.below(100);
    if (kind < 25) return {.when = later, .verb = Verb::power_off, .nodes = {other}};
    if (kind < 40)
        return {.when = later, .verb = Verb::maintenance, .nodes = {other}, .word = "on"};
    if (kind < 50) return {.when = later, .verb = Verb::disarm};
    const auto [from, to] = kind < 75 ? std::pair(other, host) : std::pair(host, other);
    insert_event(scenario.events,
                 {.verb = Verb::migration_slow, .nodes = {from}, .length = dice.length(5s, 80s)});
    return {.when = std::max<Duration>(fault.when - dice.length(500ms, 4s), 0s),
            .verb = Verb::vm_move,
            .nodes = {to},
            .vms = {1 + from % static_cast<std::size_t>(scenario.furniture.vms)}};
}

}  // namespace

void draw_storage(Dice& dice, Scenario& scenario, Duration length) {
    const std::size_t nodes = scenario.cluster.members.size();
    const bool recovers = std::ranges::count(scenario.events, Verb::recovery, &Event::verb) > 0;
    if (nodes < 2 || !recovers || !dice.chance(45)) return;
    for (int left = dice.chance(25) ? 2 : 1; left > 0; --left) {
        const Event fault = storage_fault(dice, scenario, length);
        insert_event(scenario.events, fault);
        if (dice.chance(50)) insert_event(scenario.events, coincidence(dice, scenario, fault));
    }
    if (!scenario.ceph || !dice.chance(25)) return;
    insert_event(scenario.events, {.when = dice.length(1ms, length),
                                   .verb = Verb::ceph_stop,
                                   .nodes = {dice.below(nodes)},
                                   .length = dice.length(20s, 10min)});
}

void draw_storage_timeout(Dice& dice, Scenario& scenario, Duration length) {
    Events& events = scenario.events;
    const auto recovery = std::ranges::find(events, Verb::recovery, &Event::verb);
    if (recovery == events.end()) return;
    // The rise to level 5 would replace the short one.
    if (dice.chance(40) && scenario.level >= 5) {
        recovery->length = 20s;
        return;
    }
    const Event* last = nullptr;
    for (Event& event : events) {
        if (!is_of_storage(event.verb) || event.length == 0s) continue;
        last = &event;
        if (event.length >= 1h) continue;
        if (dice.chance(60)) event.length = dice.between(45, 130) * 1s;
        events.back().when = std::max(events.back().when, event.when + event.length + 20s);
    }
    if (last == nullptr || !dice.chance(8)) return;
    // Much later another host dies, and needs the reserve that a fence may have cost.
    const std::size_t nodes = scenario.cluster.members.size();
    const Event death{.when = events.back().when + 3 * length,
                      .verb = Verb::power_off,
                      .nodes = {(last->nodes.front() + 1) % nodes}};
    events.back().when = death.when + length / 2;
    insert_event(events, death);
}

}  // namespace inquest::sim
