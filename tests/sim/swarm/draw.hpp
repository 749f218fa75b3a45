// A scenario from a seed. Half of the worlds are Proxmox VE on Ceph. Most of the rest also have VMs
// and the settings that `inquest setup` writes; they get a few incidents or a dense spell of
// faults. The others have drawn settings and such a spell.
#pragma once

#include "heartbeat/base/time.hpp"
#include "tests/sim/story/scenario.hpp"

#include <chrono>
#include <cstdint>

namespace inquest::sim {

struct Drawing {
    int nodes_min = 3;
    int nodes_max = 7;
    Duration length = std::chrono::seconds(60);  ///< of faults; then all heals, and must be well
    Level level = supported_level;  ///< below that, no node is upgraded and the ledger stays there
    bool only_chassis = false;
};

/// The multiples of this seed switch the chassis off and on (draw_chassis.hpp).
inline constexpr std::uint64_t chassis_every = 25;

/// The scenario of a seed. The same seed and drawing give the same scenario, on every machine.
Scenario draw(std::uint64_t seed, const Drawing& drawing);

}  // namespace inquest::sim
