// What a guarded VM does now, in the words of the timeline.
#pragma once

#include "tests/sim/world/world.hpp"

#include <cstddef>
#include <string>

namespace inquest::sim {

/// `running@n2`, `stopped`; all its nodes, where there are several.
std::string vm_state(const World& world, std::size_t vm);

}  // namespace inquest::sim
