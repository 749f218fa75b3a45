// The faults of a run in cells, and the timings that they are measured by.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

/// The default timings, with a lease that can end within a run.
inline constexpr Timing cell_timing{.lease = 5s};
inline constexpr Duration cell_faults_begin{1s};
inline constexpr Duration cell_run_length{10s};

struct CellFault {
    std::vector<std::size_t> hosts;
    /// Nothing passes from `hosts` to these. Empty: `hosts` stand still.
    std::vector<std::size_t> to{};
    std::optional<std::size_t> path{};  ///< nothing: all
    Duration begins = cell_faults_begin;
    Duration ends = cell_run_length;
};

using CellFaults = std::vector<CellFault>;

/// One to five faults. Each ends early or lasts to the end of the run: one that ends near
/// condemn_after is decided by jitter, in a full mesh too.
CellFaults draw_cell_faults(std::uint64_t seed, std::size_t hosts);

/// A switch dies, the first voter and the last host lose power, and the host before the last one
/// reaches only the first host without a vote.
CellFaults bad_day(std::size_t hosts);

/// One line each.
std::string cell_faults_text(const CellFaults& faults);

}  // namespace inquest::sim
