#include "tests/sim/cells/cell_layout.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {

std::vector<std::size_t> CellLayout::members(std::size_t cell) const {
    std::vector<std::size_t> all;
    for (std::size_t voter = 0; voter < voters_max; ++voter) all.push_back(voter);
    const std::size_t first = voters_max + cell * cell_size_;
    for (std::size_t host = first; host < std::min(first + cell_size_, hosts_); ++host)
        all.push_back(host);
    return all;
}

ClusterConfig CellLayout::config(std::size_t cell, const Timing& timing) const {
    ClusterConfig cluster{.name = "cells", .timing = timing};
    std::vector<PathId> every_path;
    for (std::uint8_t path = 0; path < paths; ++path) {
        cluster.paths.push_back(
            {.name = fmt::format("lan-{}", path), .fate = fmt::format("sw-{}", path)});
        every_path.emplace_back(path);
    }
    for (const std::size_t host : members(cell))
        cluster.members.push_back({.id = id_of(host),
                                   .name = fmt::format("n{}", host + 1),
                                   .votes = votes(host),
                                   .paths = every_path});
    return cluster;
}

}  // namespace inquest::sim
