// Groups, colocations and orders as pairs of primitives.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"

#include <string>
#include <vector>

namespace inquest::cli::importing::pacemaker {

struct Relation {
    std::string id;         ///< of the constraint or group
    std::string dependent;  ///< is placed with `primary`, or starts after it
    std::string primary;
    int score = 0;  ///< of an order: infinity if it is mandatory
};

struct Relations {
    std::vector<Relation> colocations;
    std::vector<Relation> orders;
};

/// Also reports the kinds of constraints that nothing reads.
Relations read_relations(const Cib& cib, Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
