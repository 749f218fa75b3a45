#include "heartbeat/agreement/admission.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace inquest::agreement {
namespace {

static_assert(wire::entry_bytes_max <= ledger::command_bytes_max &&
                  wire::member_entry_bytes_max <= ledger::change_bytes_max,
              "every entry fits the ledger");

/// The configuration change of the Raft log that goes with an entry.
std::optional<ledger::Change> change_of(const ClusterEntry& entry) {
    using Kind = ledger::Change::Kind;
    if (const auto* invited = std::get_if<Invited>(&entry.body))
        return ledger::Change{Kind::add_learner, invited->member.id};
    if (const auto* removed = std::get_if<Removed>(&entry.body))
        return ledger::Change{Kind::remove, removed->member};
    if (const auto* set = std::get_if<VoteSet>(&entry.body))
        return ledger::Change{set->votes == Vote::yes ? Kind::promote : Kind::demote, set->member};
    return std::nullopt;
}

/// These entries take effect when they are appended. They wait until all others are committed, so
/// that the check before the append has the same result as the check at their index.
bool needs_committed_log(const ClusterEntry& entry) {
    return change_of(entry).has_value() || std::holds_alternative<PathSet>(entry.body) ||
           std::holds_alternative<TimingSet>(entry.body) ||
           std::holds_alternative<Reinvited>(entry.body);
}

Blocker open_entries_blocker(const Replica& replica) {
    return replica.voters_settled() ? Blocker::busy : Blocker::change_pending;
}

Blocker blocker_of(ledger::Refused reason) {
    switch (reason) {
        case ledger::Refused::not_leader: return Blocker::no_coordinator;
        case ledger::Refused::change_pending: return Blocker::change_pending;
        case ledger::Refused::new_term: return Blocker::coordinator_new;
        case ledger::Refused::majority_away: return Blocker::majority_away;
        case ledger::Refused::not_caught_up: return Blocker::not_caught_up;
        case ledger::Refused::full:
        case ledger::Refused::storage_slow:
        case ledger::Refused::too_large:
        case ledger::Refused::already:
        case ledger::Refused::no_room:
        case ledger::Refused::last_voter: return Blocker::busy;
    }
    return Blocker::busy;
}

/// This coordinator may be deposed, and its state stale. So the refusal is an entry: its commit
/// proves that the state was current, and no late copy of the request takes effect.
Reply refuse(Step& step, const ClusterEntry& entry, EntryRefusal refusal) {
    Reply reply{.request = entry.request, .term = step.replica().raft.term().value};
    if (refusal == EntryRefusal::too_old) {
        reply.blocker = Blocker::node_behind;
    } else if (is_node_report(entry)) {
        reply.refusal = refusal;
    } else {
        ClusterEntry record = entry;
        record.body = NoChange{refusal};
        record.asked_after = step.state().index;
        reply.blocker = step.propose(record);
    }
    return reply;
}

}  // namespace

Reply Admission::admit(const ClusterEntry& entry) const {
    const Replica& replica = step.replica();
    Reply reply{.request = entry.request, .term = replica.raft.term().value};
    const HandledRequest* handled = replica.state.request(entry.request);
    // A node with a used token gets no log, so it can read the refusal only in the reply.
    if (handled != nullptr && std::holds_alternative<Joined>(entry.body))
        reply.refusal = handled->outcome;
    if (handled != nullptr || step.is_in_flight(entry.request)) return reply;
    // A recovery changes the members without a quorum, and never passes through a log.
    if (std::holds_alternative<Recovered>(entry.body)) {
        reply.refusal = EntryRefusal::malformed;
        return reply;
    }
    if (!replica.has_committed_own_term() || replica.awaits_rise()) {
        reply.blocker = Blocker::coordinator_new;
        return reply;
    }
    if (replica.now < replica.admits_from) {
        reply.blocker = open_entries_blocker(replica);
        return reply;
    }
    if (const EntryRefusal refusal = check(replica.state, entry); refusal != EntryRefusal::none)
        return refuse(step, entry, refusal);
    reply.blocker = keys.blocker(replica, followers, entry);
    if (reply.blocker == Blocker::none) reply.blocker = step.propose(entry);
    return reply;
}

tl::expected<ledger::Event, Blocker> InFlight::propose(const Replica& replica,
                                                       const ClusterEntry& entry) {
    if (replica.awaits_rise() && !std::holds_alternative<LevelSet>(entry.body))
        return tl::unexpected(Blocker::coordinator_new);
    if (needs_committed_log(entry) && !replica.is_all_committed())
        return tl::unexpected(open_entries_blocker(replica));
    const std::uint64_t number = ++last_number_;
    if (entry.request != RequestId{}) requests_[number] = entry.request;
    last_blocker_ = Blocker::none;
    wire::Bytes bytes = wire::encode(entry);
    if (const auto change = change_of(entry))
        return ledger::Event(ledger::ProposeChange{number, *change, std::move(bytes)});
    return ledger::Event(ledger::Propose{number, std::move(bytes), entry.asked_by});
}

void InFlight::on_proposed(const ledger::Proposed& result) {
    using Outcome = ledger::Proposed::Outcome;
    if (result.outcome == Outcome::accepted) return;
    if (result.outcome == Outcome::refused) last_blocker_ = blocker_of(result.reason);
    requests_.erase(result.id);
}

void InFlight::on_applied(RequestId request) {
    std::erase_if(requests_, [&](const auto& open) { return open.second == request; });
}

bool InFlight::contains(RequestId request) const {
    return std::ranges::any_of(requests_, [&](const auto& open) { return open.second == request; });
}

}  // namespace inquest::agreement
