// The coordinator's side of a request: it appends the request, delays it, or refuses it.
//
// The log changes its members when it appends, and a node heeds a condemnation or a shorter lease
// as soon as it is in its log. So the coordinator checks the rules before it appends.
#pragma once

#include "heartbeat/agreement/keys_and_votes.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <map>

namespace inquest::agreement {

/// Lives for one step. Pre: this node coordinates.
struct Admission {
    Step& step;
    const KeysAndVotes& keys;
    const Followers& followers;

    Reply admit(const ClusterEntry& entry) const;
};

/// The requests that this leader has appended and not applied. It appends no second copy of them.
class InFlight {
 public:
    /// The event that proposes the entry to the log, or what the entry must wait for.
    tl::expected<ledger::Event, Blocker> propose(const Replica& replica, const ClusterEntry& entry);
    /// Why the log has refused the last proposal, once it has stepped that event.
    Blocker last_blocker() const { return last_blocker_; }

    void on_proposed(const ledger::Proposed& result);
    void on_applied(RequestId request);
    bool contains(RequestId request) const;

 private:
    std::map<std::uint64_t, RequestId> requests_;  ///< by the proposal's number
    std::uint64_t last_number_ = 0;
    Blocker last_blocker_ = Blocker::none;
};

}  // namespace inquest::agreement
