// Keeps the Raft leader among the members that hear heartbeats. No coordinator condemns itself, so
// a member that may have to be condemned steps down, campaigns late, and is not followed.
//
// Each rule gives way where the cluster would otherwise have no leader at all.
#pragma once

#include "heartbeat/agreement/replica.hpp"

namespace inquest::agreement {

/// When the Raft log may fire its next timeout. It is late on a member that should not lead.
Instant raft_deadline(const Replica& replica);
bool campaigns_late(const Replica& replica);

class Leadership {
 public:
    /// True if the caller must step down now.
    bool must_step_down(const Replica& replica);
    /// True for a request of a lost member. Its replies always count.
    bool ignores(const Replica& replica, const ledger::Message& message);
    void on_heard_members_changed() { last_resort_ = no_member_id; }

 private:
    Instant next_step_down_{};
    MemberId last_resort_;  ///< followed although it is lost
};

}  // namespace inquest::agreement
