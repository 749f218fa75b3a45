#include "tests/sim/swarm/draw.hpp"

#include "tests/sim/swarm/dice.hpp"
#include "tests/sim/swarm/draw_bypasses.hpp"
#include "tests/sim/swarm/draw_cluster.hpp"
#include "tests/sim/swarm/draw_disk.hpp"
#include "tests/sim/swarm/draw_faults.hpp"
#include "tests/sim/swarm/draw_fences.hpp"
#include "tests/sim/swarm/draw_life.hpp"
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

}  // namespace

Scenario draw(std::uint64_t seed, const Drawing& drawing) {
    Dice dice(seed);
    Scenario scenario{.name = fmt::format("seed-{}", seed),
                      .cluster = draw_cluster(dice, drawing),
                      .outside = {},
                      .furniture = {},
                      .seed = seed,
                      .events = {}};
    scenario.events = draw_events(dice, scenario.cluster, drawing.length);
    // By dice of its own, so that faults are the same whether members come and go or not.
    Dice life(seed ^ life_salt);
    draw_life(life, scenario, drawing.length);
    Dice guests(seed ^ vms_salt);
    draw_vms(guests, scenario, drawing.length);
    Dice fences(seed ^ fences_salt);
    draw_fences(fences, scenario, drawing.length);
    Dice wishes(seed ^ wishes_salt);
    draw_wishes(wishes, scenario, drawing.length);
    Dice wanted(seed ^ wanted_salt);
    draw_wanted(wanted, scenario, drawing.length);
    Dice disk(seed ^ disk_salt);
    draw_disk(disk, scenario, drawing.length);
    Dice bypasses(seed ^ bypasses_salt);
    draw_bypasses(bypasses, scenario, drawing.length);
    scenario.length = scenario.events.back().when;
    return scenario;
}

}  // namespace inquest::sim
