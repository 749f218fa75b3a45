// Which grants count while two nodes name different voters, because one has missed a change.
//
// A lease must rest on voters that block a majority of the newer set, and a node cannot tell which
// set that is. Two voters that belong to both sets block either, if neither has more than four
// (docs/internals/safety.md).
#pragma once

#include "heartbeat/core/node/lease.hpp"

#include <algorithm>

namespace inquest {

/// True if `voter` and any other voter of both sets are a lease quorum of each.
inline bool bridges(MemberId voter, const VoterSet& one, const VoterSet& other) {
    const auto needs_one_more = [&](const VoterSet& voters) {
        return std::ranges::count(voters, voter) > 0 && lease_quorum(voters.size()) <= 2;
    };
    return needs_one_more(one) && needs_one_more(other);
}

}  // namespace inquest
