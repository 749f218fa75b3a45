#include "tests/sim/swarm/draw_fences.hpp"

#include "tests/sim/story/fence_levels.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;
using Levels = std::vector<std::string>;

/// A storage cut means something only in a world with VMs.
Levels draw_levels(Dice& dice, const Scenario& scenario) {
    if (dice.chance(50))
        return dice.pick(std::vector<Levels>{{"bmc"},
                                             {"bmc", "self"},
                                             {"bmc+self"},
                                             {"bmc", "operator"},
                                             {"self", "bmc"},
                                             {"bmc+self", "bmc"}});
    if (scenario.furniture.vms == 0 || !dice.chance(50)) return {};
    return dice.pick(std::vector<Levels>{{"san"}, {"san", "self"}, {"san", "bmc"}, {"san+self"}});
}

void draw_trouble(Dice& dice, Scenario& scenario, Duration length) {
    Event event;
    event.when = dice.between(0, length * 7 / 8 / 1ms) * 1ms;
    event.nodes = {dice.below(scenario.cluster.members.size())};
    if (dice.chance(40)) {
        event.verb = Verb::fence_fails;
    } else {
        event.verb = Verb::fence_slow;
        event.length = dice.pick(std::vector<Duration>{0ms, 300ms, 3s, 20s, 61s, 90s});
    }
    scenario.events.push_back(event);
}

}  // namespace

void draw_fences(Dice& dice, Scenario& scenario, Duration length) {
    scenario.furniture.fence = draw_levels(dice, scenario);
    if (scenario.furniture.fence.empty()) return;
    give_fences(scenario.cluster, scenario.furniture.fence);
    for (std::int64_t i = dice.between(0, 3); i > 0; --i) draw_trouble(dice, scenario, length);
    std::stable_sort(scenario.events.begin(), scenario.events.end(),
                     [](const Event& a, const Event& b) { return a.when < b.when; });
}

void draw_fences_as_set_up(Dice& dice, Scenario& scenario, Duration length) {
    const std::vector<Levels> recommended{
        {}, {"bmc", "self"}, {"bmc", "self"}, {"san", "self"}, {"bmc+san", "bmc", "san", "self"}};
    const std::vector<Levels> by_hand{{"bmc"}, {"bmc"}, {"bmc", "pdu"}, {"bmc", "operator"}};
    scenario.furniture.fence = dice.pick(dice.chance(70) ? recommended : by_hand);
    give_fences(scenario.cluster, scenario.furniture.fence);
    if (scenario.furniture.fence.empty() || !dice.chance(25)) return;
    draw_trouble(dice, scenario, length);
    std::ranges::stable_sort(scenario.events, {}, &Event::when);
}

void draw_wishes(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.fence.empty() || !dice.chance(25)) return;
    Event event;
    event.when = dice.between(0, length * 7 / 8 / 1ms) * 1ms;
    event.verb = Verb::fence_off;
    event.nodes = {dice.chance(30) ? whoever_leads : dice.below(scenario.cluster.members.size())};
    const auto later = [](Duration moment, const Event& e) { return moment < e.when; };
    Events& events = scenario.events;
    events.insert(std::upper_bound(events.begin(), events.end(), event.when, later), event);
}

}  // namespace inquest::sim
