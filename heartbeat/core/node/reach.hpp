// The last time at which each voter could have granted one peer a lease.
//
// A grant needs both directions: the voter hears the peer, and later the peer hears the voter. A
// direction counts as working unless a current view says that it does not, so a doubt never
// condemns. Safety does not rest on this estimate: it only says when to propose a condemnation.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/grant.hpp"

#include <algorithm>
#include <array>

namespace inquest {

class VoterReachability {
 public:
    struct Directions {
        bool to_voter = true;
        bool to_peer = true;
    };

    /// Counts every voter as in reach at this instant.
    void restart(const VoterSet& voters, Instant now);
    const VoterSet& voters() const { return voters_; }
    /// `voter` is an index into voters().
    void note(std::size_t voter, Directions working, Instant now);

    /// The last instant at which a lease quorum was in reach. Pre: there are voters.
    Instant last() const;
    /// The voters that have been out of reach since then, ascending: a majority.
    VoterSet missing() const;

 private:
    struct Worked {
        Instant to_voter{};
        Instant to_peer{};

        Instant both() const { return std::min(to_voter, to_peer); }
    };

    VoterSet voters_;
    std::array<Worked, voters_max> worked_{};
};

}  // namespace inquest
