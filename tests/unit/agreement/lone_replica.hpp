// Member 1 without a cluster around it, for tests of one part of the agreement.
#pragma once

#include "heartbeat/agreement/step.hpp"
#include "tests/unit/core/cluster/proof_states.hpp"

namespace inquest::test {

class LoneStep final : public agreement::Step {
 public:
    using Step::Step;
    virtual ~LoneStep() = default;
    agreement::Blocker propose(const ClusterEntry&) override { return agreement::Blocker::busy; }
    bool is_in_flight(RequestId) const override { return false; }
};

/// It hears all three voters, and follows member 2 in term 1.
inline agreement::Replica lone_replica(const ClusterState& state) {
    ledger::Voters voters;
    for (const int number : {1, 2, 3}) voters.push_back(id(number));
    agreement::Replica replica({.ledger = {.self = id(1)}}, ledger::beginning(voters), state,
                               Instant{} + 1h);
    for (const MemberId voter : voters) replica.reachability.heard.push_back(voter);
    const ledger::Message append{id(2), id(1), ledger::Term(1), ledger::Append{}};
    ledger::Actions ignored;
    replica.raft.step(replica.now, ledger::Received{append}, ignored);
    return replica;
}

}  // namespace inquest::test
