// The voters' last grants to a condemned member. Each voter tells the coordinator when its own is
// older than the self-fencing wait. A majority shares a voter with every lease quorum, so its
// youngest grant bounds the member's lease (docs/internals/safety.md).
//
// A report stays true while its condemnation stands. It is repeated, so a new coordinator gets it.
#pragma once

#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/agreement/step.hpp"
#include "heartbeat/core/node/proposal.hpp"

#include <map>
#include <utility>
#include <vector>

namespace inquest::agreement {

class GrantAges {
 public:
    /// A follower passes its core's proposals on to the coordinator.
    void report(Step& step, const Proposals& proposals);
    /// Ignores a report on a condemnation that does not stand.
    void take(const ClusterState& state, MemberId from, const GrantAgeReport& report);
    /// Those of the coordinator's own proposals that a majority shares, each with the age of that
    /// majority's youngest grant.
    std::vector<ElapsedProposal> elapsed(const Replica& replica, const Proposals& proposals) const;

    void forget_removed(const ClusterState& state);

 private:
    std::map<std::pair<MemberId, MemberId>, GrantAgeReport> reports_;  ///< by member and voter
    Instant report_due_{};
};

}  // namespace inquest::agreement
