#include "tests/sim/swarm/draw_parts.hpp"

#include "tests/sim/swarm/insertion.hpp"

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

Event defective_part(Dice& dice, const ClusterConfig& cluster, const Bond& bond) {
    // The first leg is the active one, and the last path is InfiniBand's.
    const PathId path = dice.pick(std::vector{bond.legs[0], bond.legs[0], bond.legs[1],
                                              cluster.members.front().paths.back()});
    const auto kind = dice.below(100);
    if (kind < 15) return {.verb = Verb::trunk_fault};
    if (kind < 40) return {.verb = Verb::switch_fault, .fate = cluster.paths[path.value].fate};
    Event port{
        .verb = Verb::port_fault, .nodes = {dice.below(cluster.members.size())}, .paths = {path}};
    // One card may have both ports.
    if (kind < 55) port.paths = {bond.legs[0], bond.legs[1]};
    return port;
}

/// The part stays defective, is repaired, or flaps.
void draw_defect(Dice& dice, Events& events, Event part, Duration length) {
    const Defect defect =
        dice.pick(std::vector{Defect::no_carrier, Defect::deaf, Defect::no_send, Defect::no_receive,
                              Defect::lossy, Defect::stuck, Defect::small_mtu});
    const int changes = dice.pick(std::vector{1, 1, 1, 2, 2, 9});
    part.when = dice.between(length / 12 / 1ms, length * 3 / 4 / 1ms) * 1ms;
    for (int i = 0; i < changes; ++i) {
        part.defect = i % 2 == 0 ? defect : Defect::none;
        insert_event(events, part);
        part.when += changes > 2 ? dice.length(300ms, 4s) : dice.length(3s, 50s);
    }
}

}  // namespace

void draw_network_parts(Dice& dice, Scenario& scenario, Duration length) {
    if (!scenario.bond || !dice.chance(55)) return;
    const Bond bond = *scenario.bond;
    if (dice.chance(40))
        insert_event(scenario.events, {.verb = Verb::active_leg,
                                       .nodes = {dice.below(scenario.cluster.members.size())},
                                       .paths = {bond.legs[1]}});
    for (int left = dice.chance(30) ? 2 : 1; left > 0; --left)
        draw_defect(dice, scenario.events, defective_part(dice, scenario.cluster, bond), length);
}

}  // namespace inquest::sim
