// The tables that a swarm ends with: downtime by cause, and how often each judge has judged.
#pragma once

#include "tests/sim/judges/availability.hpp"
#include "tests/sim/judges/twin_table.hpp"

#include <string>

namespace inquest::sim {

std::string availability_text(const Availability& all);
std::string twin_text(const TwinTable& table);

}  // namespace inquest::sim
