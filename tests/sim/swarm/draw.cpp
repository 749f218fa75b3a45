#include "tests/sim/swarm/draw.hpp"

#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/swarm/draw_administrator.hpp"
#include "tests/sim/swarm/draw_bypasses.hpp"
#include "tests/sim/swarm/draw_chassis.hpp"
#include "tests/sim/swarm/draw_cluster.hpp"
#include "tests/sim/swarm/draw_disk.hpp"
#include "tests/sim/swarm/draw_equipment.hpp"
#include "tests/sim/swarm/draw_faults.hpp"
#include "tests/sim/swarm/draw_fences.hpp"
#include "tests/sim/swarm/draw_guests.hpp"
#include "tests/sim/swarm/draw_incidents.hpp"
#include "tests/sim/swarm/draw_life.hpp"
#include "tests/sim/swarm/draw_machines.hpp"
#include "tests/sim/swarm/draw_options.hpp"
#include "tests/sim/swarm/draw_panics.hpp"
#include "tests/sim/swarm/draw_parts.hpp"
#include "tests/sim/swarm/draw_proxmox.hpp"
#include "tests/sim/swarm/draw_service.hpp"
#include "tests/sim/swarm/draw_storage.hpp"
#include "tests/sim/swarm/draw_vms.hpp"
#include "tests/sim/swarm/draw_wanted.hpp"
#include "tests/sim/swarm/insertion.hpp"

#include <fmt/format.h>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t life_salt = 0x6c69666521212121;
constexpr std::uint64_t vms_salt = 0x6775657374732121;
constexpr std::uint64_t fences_salt = 0x66656e6365732121;
constexpr std::uint64_t wishes_salt = 0x7769736865732121;
constexpr std::uint64_t wanted_salt = 0x77616e7465642121;
constexpr std::uint64_t bypasses_salt = 0x6279706173732121;
constexpr std::uint64_t disk_salt = 0x6469736b21212121;
constexpr std::uint64_t kind_salt = 0x6b696e6421212121;
constexpr std::uint64_t administrator_salt = 0x61646d696e212121;
constexpr std::uint64_t equipment_salt = 0x6571756970212121;
constexpr std::uint64_t panics_salt = 0x70616e6963732121;
constexpr std::uint64_t service_salt = 0x7365727669636521;
constexpr std::uint64_t guests_salt = 0x6865616c74682121;
constexpr std::uint64_t proxmox_salt = 0x70726f786d6f7821;
constexpr std::uint64_t machines_salt = 0x6d616368696e6573;
constexpr std::uint64_t ceph_salt = 0x6365706821212121;
constexpr std::uint64_t storage_salt = 0x73746f7261676521;
constexpr std::uint64_t timeout_salt = 0x74696d656f757421;
constexpr std::uint64_t parts_salt = 0x7061727473212121;
constexpr std::uint64_t replicas_salt = 0x7265706c69636173;
constexpr std::uint64_t options_salt = 0x6f7074696f6e7321;
constexpr std::uint64_t unguarded_salt = 0x756e677561726421;
constexpr std::uint64_t detours_salt = 0x6465746f75727321;

/// Each part has dice of its own, so that the others stay the same whatever it draws.
using Part = void (*)(Dice&, Scenario&, Duration);
void draw_part(Part part, std::uint64_t salt, Scenario& scenario, Duration length) {
    Dice dice(scenario.seed ^ salt);
    part(dice, scenario, length);
}

enum class WorldKind : std::uint8_t { incidents, dense_faults, drawn_settings };

WorldKind draw_kind_of_world(Dice& dice) {
    const auto kind = dice.below(100);
    if (kind < 50) return WorldKind::incidents;
    return kind < 70 ? WorldKind::dense_faults : WorldKind::drawn_settings;
}

/// Ceph stops when a second host is gone, so many of these worlds lose none by an incident.
Scenario draw_ceph_world(std::uint64_t seed, const Drawing& drawing) {
    const Duration length = drawing.length;
    Dice dice(seed);
    Scenario scenario = draw_ceph_cluster(dice, drawing);
    scenario.seed = seed;
    draw_part(draw_ceph_network, detours_salt, scenario, length);
    scenario.events = {{.when = length + 15s, .verb = Verb::end}};
    if (dice.chance(50)) scenario.events = draw_incidents(dice, scenario.cluster, length);
    if (dice.chance(60)) draw_part(draw_administrator, administrator_salt, scenario, length);
    draw_part(draw_equipment, equipment_salt, scenario, length);
    draw_part(draw_panics, panics_salt, scenario, length);
    draw_part(draw_network_parts, parts_salt, scenario, length);
    insert_event(scenario.events, {.when = 3s, .verb = Verb::recovery});
    draw_part(draw_service, service_salt, scenario, length);
    draw_part(draw_storage, storage_salt, scenario, length);
    return scenario;
}

Scenario draw_other_world(std::uint64_t seed, const Drawing& drawing) {
    Dice kinds(seed ^ kind_salt);
    const WorldKind kind = draw_kind_of_world(kinds);
    const Duration length = drawing.length;
    Dice dice(seed);
    Scenario scenario{.cluster = kind == WorldKind::drawn_settings
                                     ? draw_cluster(dice, drawing)
                                     : draw_cluster_as_set_up(dice, drawing),
                      .outside = {},
                      .furniture = {},
                      .seed = seed,
                      .events = {},
                      .level = drawing.level};
    const auto draw_faults = kind == WorldKind::incidents ? draw_incidents : draw_events;
    scenario.events = draw_faults(dice, scenario.cluster, length);
    if (kind != WorldKind::incidents) draw_part(draw_life, life_salt, scenario, length);
    if (kind == WorldKind::drawn_settings) {
        draw_part(draw_vms, vms_salt, scenario, length);
        draw_part(draw_fences, fences_salt, scenario, length);
    } else {
        const auto nodes = static_cast<std::int64_t>(scenario.cluster.members.size());
        scenario.furniture.vms = static_cast<int>(kinds.between(nodes - 1, nodes + 1));
        draw_part(draw_fences_as_set_up, fences_salt, scenario, length);
    }
    if (kind != WorldKind::incidents) {
        draw_part(draw_wishes, wishes_salt, scenario, length);
        draw_part(draw_wanted, wanted_salt, scenario, length);
        draw_part(draw_disk, disk_salt, scenario, length);
        draw_part(draw_bypasses, bypasses_salt, scenario, length);
    }
    draw_part(draw_administrator, administrator_salt, scenario, length);
    draw_part(draw_equipment, equipment_salt, scenario, length);
    draw_part(draw_panics, panics_salt, scenario, length);
    if (drawing.level < supported_level)
        std::erase_if(scenario.events,
                      [](const Event& each) { return each.verb == Verb::upgrade; });
    else if (kind == WorldKind::incidents && kinds.chance(10))
        begin_with_upgrade(scenario);
    draw_part(draw_service, service_salt, scenario, length);
    if (kind == WorldKind::incidents) draw_part(draw_storage, storage_salt, scenario, length);
    return scenario;
}

}  // namespace

Scenario draw(std::uint64_t seed, const Drawing& drawing) {
    Dice dice(seed ^ ceph_salt);
    const bool may_have_ceph =
        drawing.level == supported_level && drawing.nodes_min <= 4 && drawing.nodes_max >= 3;
    if (may_have_ceph && (drawing.only_chassis || seed % chassis_every == 0)) {
        Scenario chassis = draw_chassis(dice, drawing);
        chassis.name = fmt::format("seed-{}", seed);
        chassis.seed = seed;
        draw_part(draw_ceph_network, detours_salt, chassis, drawing.length);
        return chassis;
    }
    const bool has_ceph = dice.chance(50) && may_have_ceph;
    Scenario scenario = has_ceph ? draw_ceph_world(seed, drawing) : draw_other_world(seed, drawing);
    scenario.name = fmt::format("seed-{}", seed);
    const Duration length = drawing.length;
    draw_part(draw_guests, guests_salt, scenario, length);
    draw_part(draw_option_changes, options_salt, scenario, length);
    draw_part(draw_proxmox, proxmox_salt, scenario, length);
    draw_part(draw_machines, machines_salt, scenario, length);
    if (scenario.level >= 5) draw_part(draw_look_alikes, replicas_salt, scenario, length);
    if (scenario.level >= 5) draw_part(draw_unguarded, unguarded_salt, scenario, length);
    draw_part(draw_storage_timeout, timeout_salt, scenario, length);
    scenario.length = scenario.events.back().when;
    // Most bounds are over within the shorter one; an alert needs the longer one.
    if (scenario.furniture.vms > 0) scenario.overtime = dice.chance(8) ? 6min : 2min;
    return scenario;
}

}  // namespace inquest::sim
