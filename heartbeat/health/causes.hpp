// Decides which findings are effects of others, by the columns of the catalogue.
#pragma once

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/health/row.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::health {

/// Where the fault of a path may lie.
struct NetworkPart {
    std::map<std::string, std::set<std::string>> ports{};  ///< by node
    std::string fate{};                                    ///< only for a fault of no single node
    bool has_sound_legs = false;       ///< the ports are legs, whose own paths work
    std::set<std::string> suspects{};  ///< the nodes that all lossy directions share
    std::string name{};                ///< for the history; empty: it makes no incident
};

struct Dated {
    Finding finding;
    const Row* row = nullptr;
    Wall since{};
    bool is_seen_here = false;
    NetworkPart place{};
};

/// For each finding, the index of its first cause; its own index if it has none.
std::vector<std::size_t> first_causes(const std::vector<Dated>& all);

}  // namespace inquest::health
