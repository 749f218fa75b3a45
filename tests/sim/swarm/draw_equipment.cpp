#include "tests/sim/swarm/draw_equipment.hpp"

#include "tests/sim/swarm/insertion.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

Event fault_of_host(Dice& dice, const Scenario& scenario, Verb verb, Duration length) {
    Event event{.verb = verb};
    event.when = dice.between(0, length * 7 / 8 / 1ms) * 1ms;
    event.nodes = {dice.below(scenario.cluster.members.size())};
    return event;
}

/// Each host has room for the VMs that it begins with, and for up to two more.
void draw_memory(Dice& dice, Scenario& scenario) {
    const std::size_t nodes = scenario.cluster.members.size();
    const std::size_t own = (static_cast<std::size_t>(scenario.furniture.vms) + nodes - 1) / nodes;
    for (std::size_t node = 0; node < nodes; ++node) {
        const std::size_t mib = (own + dice.below(3)) * vm_mib;
        insert_event(scenario.events, {.verb = Verb::memory, .nodes = {node}, .bytes = mib});
    }
}

void draw_bridge(Dice& dice, Scenario& scenario, Duration length) {
    Event event = fault_of_host(dice, scenario, Verb::bridge, length);
    event.word = "off";
    insert_event(scenario.events, event);
    event.when += dice.length(5s, 60s);
    event.word = "on";
    if (dice.chance(40)) insert_event(scenario.events, event);
}

void draw_storage_stall(Dice& dice, Scenario& scenario, Duration length) {
    Event event = fault_of_host(dice, scenario, Verb::storage_stall, length);
    event.length = dice.length(100ms, 40s);
    insert_event(scenario.events, event);
}

/// Full or failing, also on two hosts at once and for longer than a lease.
void draw_state_disks(Dice& dice, Scenario& scenario, Duration length) {
    Event event = fault_of_host(dice, scenario, Verb::disk_fail, length);
    if (dice.chance(50)) event.nodes = dice.places(2, scenario.cluster.members.size());
    event.length = dice.length(5s, 80s);
    insert_event(scenario.events, event);
}

/// A person who lifts a cut of Inquest's breaks an assumption. So the own cut is lifted within a
/// moment, before a condemnation could count on it, or never.
void draw_storage_cut(Dice& dice, Scenario& scenario, Duration length) {
    Event event = fault_of_host(dice, scenario, Verb::storage_cut, length);
    const bool is_lifted = dice.chance(40);
    if (is_lifted) event.when = dice.length(100ms, 500ms);
    insert_event(scenario.events, event);
    event.when += dice.length(100ms, 500ms);
    event.verb = Verb::storage_restore;
    if (is_lifted) insert_event(scenario.events, event);
}

/// One device of a node, or all of them; for one asker, or for all.
void draw_device_fault(Dice& dice, Scenario& scenario, Duration length) {
    const Verb verb = dice.chance(50) ? Verb::fence_fails : Verb::fence_refuses;
    Event event = fault_of_host(dice, scenario, verb, length / 4);
    const std::size_t nodes = scenario.cluster.members.size();
    const FenceTopology& plan = scenario.cluster.members[event.nodes.front()].fence;
    if (dice.chance(60)) event.word = dice.pick(dice.pick(plan.levels)).device;
    if (dice.chance(70)) event.to = {(event.nodes.front() + 1 + dice.below(nodes - 1)) % nodes};
    insert_event(scenario.events, event);
}

}  // namespace

void draw_equipment(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0) return;
    if (dice.chance(20)) draw_memory(dice, scenario);
    if (dice.chance(15)) draw_bridge(dice, scenario, length);
    if (dice.chance(15)) draw_storage_stall(dice, scenario, length);
    const std::vector<FenceDevice>& devices = scenario.cluster.devices;
    if (std::ranges::count(devices, FenceProof::storage, &FenceDevice::proves) > 0 &&
        dice.chance(25))
        draw_storage_cut(dice, scenario, length);
    const std::int64_t faults = !devices.empty() && dice.chance(50) ? dice.between(1, 4) : 0;
    for (std::int64_t i = 0; i < faults; ++i) draw_device_fault(dice, scenario, length);
    if (dice.chance(15)) draw_state_disks(dice, scenario, length);
}

void draw_look_alikes(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0 || !dice.chance(12)) return;
    Event repair = fault_of_host(dice, scenario, Verb::look_alike, length);
    repair.word = "off";
    insert_event(scenario.events, {.verb = Verb::look_alike, .nodes = repair.nodes, .word = "on"});
    if (dice.chance(30)) insert_event(scenario.events, repair);
}

}  // namespace inquest::sim
