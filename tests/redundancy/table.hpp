// Runs the cells, and prints them as the table of docs/reference/paths.md.
#pragma once

#include "tests/redundancy/cells.hpp"

namespace inquest::sim {

/// The objections go to the standard error. Returns whether at least one cell ran, and all held.
bool print_table(const TableOptions& options);

}  // namespace inquest::sim
