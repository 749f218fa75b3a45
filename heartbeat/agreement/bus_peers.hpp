// The peers that a member's bus must reach: the members, a removed member until its removal is
// settled, and members that were added while this node was away.
//
// A majority of the old voters settles a removal. A bus that dropped the removed member at the
// commit could lack the last vote for that, and a coordinator that removes itself would be cut off.
//
// A node learns of new members only from a coordinator, and that may be the newcomer. The newcomer
// sends it heartbeats under the cluster's key. So a node without a coordinator admits any sender
// whose id it has never seen assigned. That trusts only an address: Raft's servers answer unknown
// servers (dissertation 4.1), and the membership still comes from the log.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/ledger/ledger.hpp"

#include <vector>

namespace inquest::agreement {

class BusPeers {
 public:
    /// Sets the members. Those that are gone stay as peers until expire() drops them.
    void update_from(std::vector<MemberId> members, Instant now);
    /// Call it for each authentic, direct beat of a sender that is no known member. True: the bus
    /// must reach it.
    bool meet(MemberId stranger, const Agreement& agreement, Instant now);
    /// Drops the peers that the ledger has not needed or heard for a while. True if it dropped one.
    bool expire(const ledger::Ledger& ledger, Instant now);
    bool has(MemberId member) const;

 private:
    struct Passing {
        MemberId member;
        Instant until;
    };

    std::vector<MemberId> members_;
    std::vector<Passing> passing_;  ///< removed members, and admitted strangers
};

}  // namespace inquest::agreement
