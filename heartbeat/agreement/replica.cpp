#include "heartbeat/agreement/replica.hpp"

#include <utility>

namespace inquest::agreement {

Replica::Replica(const Settings& given, ledger::Restored restored, ClusterState snapshot,
                 Instant start)
    : settings(given),
      raft(given.ledger, std::move(restored), start),
      state(std::move(snapshot)),
      restored_last(raft.log().last().value),
      started(start),
      now(start),
      coordinator_since(start) {}

bool Replica::has_committed_own_term() const {
    return raft.log().term_at(raft.committed()) == raft.term();
}

bool Replica::has_applied_own_term() const {
    return raft.log().term_at(ledger::Index(state.index)) == raft.term();
}

/// A host's report outlives a host that has just died, so placement needs this fresher sign. The
/// leader contacts an idle learner seldom; such a learner counts only while its heartbeats arrive.
bool Replica::is_responsive(MemberId member) const {
    if (member == self() || !coordinates()) return true;
    const bool is_asked_seldom =
        !raft.membership().votes(member) && !ledger::contains(reachability.missed, member);
    const Duration pause = is_asked_seldom ? settings.ledger.learner_interval : Duration::zero();
    return now - raft.heard(member) < settings.ledger.election_min + pause;
}

bool Replica::is_on_another_machine() const {
    const AgreedMember* known = state.member(self());
    if (known == nullptr || !settings.boot || known->machine == MachineId{}) return false;
    const IncarnationBegun& boot = *settings.boot;
    const bool is_same_boot =
        known->incarnation == boot.incarnation && known->boot_tag == boot.boot_tag;
    return !is_same_boot && boot.machine != MachineId{} && known->machine != boot.machine;
}

void Replica::follow_timing() {
    if (coordinator() == no_member_id || !has_applied_own_term()) return;
    settings.ledger = with_timeouts(settings.ledger, state.timing);
    raft.set_timeouts(settings.ledger);
}

void Replica::pace_requests() {
    if (!coordinates() || is_all_committed())
        all_committed_at = now;
    else if (now - all_committed_at > settings.ledger.election_max)
        admits_from = now + 2 * settings.poll_interval();
}

std::int64_t Replica::wall_seconds() const {
    return last_wake.wall_seconds + (now - last_wake_at) / 1s;
}

ClusterEntry Replica::own_entry(ClusterEntry::Body body) const {
    return {.asked_by = self(), .wall_seconds = wall_seconds(), .body = std::move(body)};
}

}  // namespace inquest::agreement
