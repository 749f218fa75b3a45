#include "heartbeat/agreement/leadership.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

/// Where no member hears heartbeats, one of them must still coordinate, or `inquest disarm` and
/// `inquest config push` could not repair the cluster. So a leader steps down only this often.
constexpr Duration steps_down_every = std::chrono::seconds(10);

/// After so many election timeouts without a leader, a lost one is better than none.
constexpr int elections_awaited = 6;

/// True if the other voters have a quorum without this leader.
bool is_dispensable(const Replica& replica) {
    const ledger::Voters& voters = replica.raft.membership().now.voters;
    const auto others = std::count_if(voters.begin(), voters.end(), [&](MemberId voter) {
        return voter != replica.self() && replica.is_responsive(voter);
    });
    return static_cast<std::size_t>(others) >= ledger::majority(voters.size());
}

}  // namespace

bool campaigns_late(const Replica& replica) {
    if (replica.lacks_entries) return true;
    return replica.is_on_another_machine() ||
           (!replica.reachability.may_lead && replica.coordinator() == no_member_id);
}

Instant raft_deadline(const Replica& replica) {
    if (replica.lacks_entries) return never;
    const Instant due = replica.is_suspended() ? never : replica.raft.next_deadline();
    return campaigns_late(replica) ? after(due, 2 * replica.settings.ledger.election_max) : due;
}

bool Leadership::must_step_down(const Replica& replica) {
    if (!replica.coordinates() || replica.reachability.may_lead) return false;
    if (replica.now < next_step_down_ || !is_dispensable(replica)) return false;
    next_step_down_ = after(replica.now, steps_down_every);
    return true;
}

bool Leadership::ignores(const Replica& replica, const ledger::Message& message) {
    if (!ledger::is_request(message) || !ledger::contains(replica.reachability.lost, message.from))
        return false;
    const Duration patience = elections_awaited * replica.settings.ledger.election_max;
    if (replica.coordinator() == no_member_id &&
        replica.now >= after(replica.coordinator_since, patience))
        last_resort_ = message.from;
    return message.from != last_resort_;
}

}  // namespace inquest::agreement
