#include "tests/sim/swarm/draw.hpp"

#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/swarm/draw_administrator.hpp"
#include "tests/sim/swarm/draw_bypasses.hpp"
#include "tests/sim/swarm/draw_cluster.hpp"
#include "tests/sim/swarm/draw_disk.hpp"
#include "tests/sim/swarm/draw_equipment.hpp"
#include "tests/sim/swarm/draw_faults.hpp"
#include "tests/sim/swarm/draw_fences.hpp"
#include "tests/sim/swarm/draw_guests.hpp"
#include "tests/sim/swarm/draw_incidents.hpp"
#include "tests/sim/swarm/draw_life.hpp"
#include "tests/sim/swarm/draw_machines.hpp"
#include "tests/sim/swarm/draw_panics.hpp"
#include "tests/sim/swarm/draw_proxmox.hpp"
#include "tests/sim/swarm/draw_service.hpp"
#include "tests/sim/swarm/draw_vms.hpp"
#include "tests/sim/swarm/draw_wanted.hpp"

#include <fmt/format.h>

namespace inquest::sim {
namespace {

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

}  // namespace

Scenario draw(std::uint64_t seed, const Drawing& drawing) {
    using namespace std::chrono_literals;
    Dice kinds(seed ^ kind_salt);
    const WorldKind kind = draw_kind_of_world(kinds);
    const Duration length = drawing.length;
    Dice dice(seed);
    Scenario scenario{.name = fmt::format("seed-{}", seed),
                      .cluster = kind == WorldKind::drawn_settings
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
    draw_part(draw_guests, guests_salt, scenario, length);
    if (scenario.level >= 3) draw_part(draw_proxmox, proxmox_salt, scenario, length);
    if (scenario.level >= 4) draw_part(draw_machines, machines_salt, scenario, length);
    scenario.length = scenario.events.back().when;
    // Most bounds are over within the shorter one; an alert needs the longer one.
    if (scenario.furniture.vms > 0) scenario.overtime = kinds.chance(25) ? 6min : 2min;
    return scenario;
}

}  // namespace inquest::sim
