#include "tests/sim/swarm/draw_options.hpp"

#include "tests/sim/swarm/insertion.hpp"
#include "tests/sim/world/vms.hpp"

#include <string>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

std::pair<std::string, std::string> changed_option(Dice& dice, const Scenario& scenario) {
    const std::string node = dice.pick(scenario.cluster.members).name;
    const std::string vm =
        vm_name(1 + dice.below(static_cast<std::size_t>(scenario.furniture.vms)));
    return dice.pick(
        std::vector<std::pair<std::string, std::string>>{{"max-restarts", "0"},
                                                         {"max-restarts", "1"},
                                                         {"max-restarts", "5"},
                                                         {"priority", "7"},
                                                         {"health", "agent"},
                                                         {"health", "tcp:192.0.2.80:443"},
                                                         {"health-timeout", "10s"},
                                                         {"after", vm},
                                                         {"prefer", node},
                                                         {"nodes", node},
                                                         {"group", "apart"},
                                                         {"spread", "apart"},
                                                         {"together", "pair"},
                                                         {"on-storage-loss", "report"},
                                                         {"on-storage-loss", "recover"},
                                                         {"on-network-loss", "report"},
                                                         {"on-network-loss", "migrate"}});
}

}  // namespace

void draw_option_changes(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0 || !dice.chance(30)) return;
    const auto vms = static_cast<std::size_t>(scenario.furniture.vms);
    for (auto left = dice.between(1, 4); left > 0; --left) {
        Event change{.when = dice.between(length / 6 / 1ms, length / 1ms) * 1ms,
                     .verb = Verb::vm_guard};
        change.options.insert(changed_option(dice, scenario));
        change.vms = dice.places(dice.chance(25) ? vms : 1, vms);
        for (std::size_t& vm : change.vms) ++vm;
        insert_event(scenario.events, change);
        // A lower limit matters to a VM that has failed before.
        if (change.options.contains("max-restarts"))
            insert_event(
                scenario.events,
                {.when = change.when / 2ms * 1ms, .verb = Verb::guest_panic, .vms = change.vms});
    }
}

}  // namespace inquest::sim
