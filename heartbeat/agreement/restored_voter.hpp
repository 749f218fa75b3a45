// Keeps a member that runs on a copy of its disk from voting with an old ledger.
//
// The copy may lack entries and votes that its original has given. So the member takes no part in
// Raft until it knows the newest term and log: from a leader that has a majority without it, or
// from all voters. Then it votes only for a log that is as new, and grants leases once its own is.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <map>
#include <set>

namespace inquest::agreement {

class RestoredVoter {
 public:
    /// Call it after each step. True while the own log may lack what this member has acknowledged.
    bool lacks_entries(const Replica& replica);
    bool ignores(const Replica& replica, const ledger::Message& message);

    void ask_if_due(Step& step);
    Instant next_deadline() const { return stage_ == Stage::asking ? query_due_ : never; }
    void take(const Replica& replica, MemberId from, const LogStatus& status);
    /// The voters that have not answered.
    std::vector<MemberId> awaited(const Replica& replica) const;

    /// The side of the other members.
    LogStatus answer(const Replica& replica, MemberId from, const LogQuery& query);

 private:
    enum class Stage : std::uint8_t { replaying, asking, informed, original };

    LogStatus newest(const Replica& replica) const;

    Stage stage_ = Stage::replaying;
    Instant query_due_{};
    std::map<MemberId, LogStatus> answers_;
    LogStatus newest_;            ///< once it is informed
    std::set<MemberId> senders_;  ///< of Raft's messages, while it asks
    std::map<MemberId, std::pair<LogQuery, Instant>> first_queries_;
};

}  // namespace inquest::agreement
