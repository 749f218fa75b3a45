// What may be typed behind `inquest vm`. Of `guard`, what is not said stays as it was.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

struct VmOptions {
    std::string name;                       ///< the VM that is meant
    std::optional<std::uint16_t> priority;  ///< guard
    std::optional<std::string> group;       ///< guard: no two of one group on one node; empty: none
    std::optional<std::string> nodes;       ///< guard: with commas between them, or "all"
    std::optional<std::string> on_isolation;  ///< guard
    std::optional<std::string> max_restarts;  ///< guard: so many in such a time, "3/1h"
    std::vector<std::string> probes;          ///< guard: the guest's own addresses, or "none" alone
    std::optional<std::string> shutdown_timeout;  ///< guard
    std::string to;                               ///< move: the node
    std::string keep_on;                          ///< unguard: the node that keeps its definition
    bool override_veto = false;  ///< start: though it gives signs of life elsewhere
    bool from_agreed = false;    ///< start: though it has gone on to other disks
    std::string timeout = "2m";
};

}  // namespace inquest::cli
