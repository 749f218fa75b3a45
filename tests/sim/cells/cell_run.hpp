// A run of a cluster of two levels: the deciding code itself, one Node for each host and cell.
#pragma once

#include "tests/sim/cells/cell_faults.hpp"
#include "tests/sim/cells/cell_layout.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

namespace inquest::sim {

struct CellOutcome {
    /// By host: when the coordinator first proposed to condemn it, in all of its cells at once.
    std::map<std::size_t, Duration> condemned;
    /// Hosts that run at the end, and have no lease.
    std::set<std::size_t> without_lease;
    /// Datagrams a second that one host sends before the first fault.
    double voter_sends = 0;
    double other_sends = 0;
};

CellOutcome run_cells(const CellLayout& layout, const CellFaults& faults, std::uint64_t seed);

}  // namespace inquest::sim
