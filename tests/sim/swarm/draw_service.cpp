#include "tests/sim/swarm/draw_service.hpp"

#include "tests/sim/swarm/insertion.hpp"

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// On one host, or on all.
Event service_fault(Dice& dice, const Scenario& scenario, Verb verb, Duration length) {
    const std::size_t nodes = scenario.cluster.members.size();
    Event event{.verb = verb};
    event.when = dice.between(0, length * 5 / 8 / 1ms) * 1ms;
    event.nodes = dice.places(dice.chance(20) ? nodes : 1, nodes);
    return event;
}

void draw_lost_uplink(Dice& dice, Scenario& scenario, Duration length) {
    Event event = service_fault(dice, scenario, Verb::uplink, length);
    event.word = "off";
    insert_event(scenario.events, event);
    event.when += dice.length(2s, 40s);
    event.word = "on";
    if (dice.chance(60)) insert_event(scenario.events, event);
}

/// The card also carries corosync, so no guest of that host migrates.
void draw_hung_first_card(Dice& dice, Scenario& scenario, Duration length) {
    Event uplink = service_fault(dice, scenario, Verb::uplink, length);
    const Duration lasts = dice.length(25s, 100s);
    insert_event(
        scenario.events,
        {.when = uplink.when, .verb = Verb::corosync_cut, .nodes = uplink.nodes, .length = lasts});
    uplink.word = "off";
    insert_event(scenario.events, uplink);
    uplink.when += lasts;
    uplink.word = "on";
    insert_event(scenario.events, uplink);
}

}  // namespace

void draw_service(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0 || !dice.chance(35)) return;
    if (!scenario.ceph) insert_event(scenario.events, {.when = 3s, .verb = Verb::recovery});
    for (const Verb verb : {Verb::storage_errors, Verb::storage_stall}) {
        Event event = service_fault(dice, scenario, verb, length);
        event.length = dice.length(5s, 90s);
        if (dice.chance(45)) insert_event(scenario.events, event);
    }
    Event power_on = service_fault(dice, scenario, Verb::fence_on, length * 7 / 5);
    power_on.nodes.resize(1);
    if (dice.chance(50)) insert_event(scenario.events, power_on);
    if (dice.chance(45)) draw_lost_uplink(dice, scenario, length);
    Event multipath = service_fault(dice, scenario, Verb::multipath, length);
    multipath.when = 0s;
    if (dice.chance(40)) insert_event(scenario.events, multipath);
    if (dice.chance(40)) draw_hung_first_card(dice, scenario, length);
}

}  // namespace inquest::sim
