#include "heartbeat/agreement/restored_voter.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>
#include <set>

namespace inquest::agreement {
namespace {

LogStatus log_status(const Replica& replica) {
    const ledger::Ledger& raft = replica.raft;
    const ledger::Membership& members = raft.membership();
    LogStatus status{.term = raft.term(),
                     .last_term = raft.log().last_term(),
                     .last_index = raft.log().last(),
                     .level = replica.state.level};
    for (const MemberId voter : members.now.voters) status.voters.push_back(voter);
    for (const MemberId voter : members.before) {
        if (!replica.voters_settled() && !members.votes(voter)) status.voters.push_back(voter);
    }
    return status;
}

/// Of a LogStatus or a VoteRequest.
template <typename Log>
bool is_older_log(const Log& log, const LogStatus& than) {
    return std::pair(log.last_term, log.last_index) < std::pair(than.last_term, than.last_index);
}

bool has_own_machine_in_tail(const Replica& replica) {
    const auto& log = replica.raft.log();
    for (auto index = ledger::Index(replica.state.index + 1); index <= log.last();
         index = index + 1) {
        const auto entry = wire::decode_entry(log.at(index).bytes);
        const auto* boot = entry ? std::get_if<IncarnationBegun>(&entry->body) : nullptr;
        if (boot != nullptr && boot->member == replica.self() &&
            boot->machine == replica.settings.boot->machine)
            return true;
    }
    return false;
}

/// A ledger from the middle of a join names no machine yet, so a later boot cannot tell whether it
/// runs on a copy. A blank ledger gives no vote, and the cluster refuses its used token.
bool may_be_a_copy(const Replica& replica) {
    const AgreedMember* self = replica.state.member(replica.self());
    if (self != nullptr && self->boot_tag != 0) return replica.is_on_another_machine();
    const auto& boot = replica.settings.boot;
    return boot && boot->incarnation > Incarnation(1) &&
           replica.raft.membership().changed != ledger::Index{} &&
           !has_own_machine_in_tail(replica);
}

}  // namespace

bool RestoredVoter::lacks_entries(const Replica& replica) {
    if (stage_ == Stage::replaying && replica.state.index >= replica.raft.committed().value)
        stage_ = may_be_a_copy(replica) ? Stage::asking : Stage::original;
    if (stage_ == Stage::asking) {
        const bool has_leader = std::ranges::any_of(
            answers_, [](const auto& one) { return one.second.leads_without_asker; });
        if (!has_leader && !awaited(replica).empty()) return true;
        newest_ = newest(replica);
        stage_ = Stage::informed;
    }
    return stage_ == Stage::informed && is_older_log(log_status(replica), newest_);
}

bool RestoredVoter::ignores(const Replica& replica, const ledger::Message& message) {
    if (stage_ == Stage::asking) {
        senders_.insert(message.from);
        return true;
    }
    if (stage_ != Stage::informed) return false;
    if (std::max(message.term, replica.raft.term()) < newest_.term) return true;
    const auto* request = std::get_if<ledger::VoteRequest>(&message.body);
    // Raft refuses a request of an earlier term, and its answer tells the sender of this one.
    if (request == nullptr || message.term < replica.raft.term()) return false;
    const bool may_have_voted =
        request->stage == ledger::VoteRequest::Stage::give && message.term <= newest_.term;
    return may_have_voted || is_older_log(*request, newest_);
}

void RestoredVoter::ask_if_due(Step& step) {
    const Replica& replica = step.replica();
    if (step.now() < next_deadline()) return;
    query_due_ = after(step.now(), replica.settings.ledger.election_min);
    // The voters and the coordinator may have joined after the copy was made.
    const std::vector<MemberId> voters = newest(replica).voters;
    std::set<MemberId> asked(voters.begin(), voters.end());
    for (const AgreedMember& member : replica.state.members) asked.insert(member.id);
    asked.insert(senders_.begin(), senders_.end());
    asked.erase(replica.self());
    for (const MemberId member : asked) step.send(member, LogQuery{replica.settings.ledger.seed});
}

void RestoredVoter::take(const Replica& replica, MemberId from, const LogStatus& status) {
    if (stage_ == Stage::asking && status.nonce == replica.settings.ledger.seed)
        answers_[from] = status;
}

/// The newest log, with its voters, and the newest term.
LogStatus RestoredVoter::newest(const Replica& replica) const {
    LogStatus found = log_status(replica);
    for (const auto& [member, status] : answers_) {
        const ledger::Term term = std::max(found.term, status.term);
        if (is_older_log(found, status)) found = status;
        found.term = term;
    }
    return found;
}

std::vector<MemberId> RestoredVoter::awaited(const Replica& replica) const {
    if (stage_ != Stage::asking) return {};
    std::vector<MemberId> voters = newest(replica).voters;
    std::erase_if(voters,
                  [&](MemberId id) { return id == replica.self() || answers_.contains(id); });
    return voters;
}

/// Answers that were under way at the first query may be older than the asker's last vote.
LogStatus RestoredVoter::answer(const Replica& replica, MemberId from, const LogQuery& query) {
    auto& first = first_queries_.try_emplace(from, query, replica.now).first->second;
    if (first.first != query) first = {query, replica.now};
    const Instant since = after(first.second, replica.settings.ledger.election_min);
    const ledger::Voters& voters = replica.raft.membership().now.voters;
    const auto answering = std::count_if(voters.begin(), voters.end(), [&](MemberId voter) {
        return voter == replica.self() || (voter != from && replica.raft.heard(voter) > since);
    });
    LogStatus status = log_status(replica);
    status.nonce = query.nonce;
    status.leads_without_asker = replica.coordinates() && static_cast<std::size_t>(answering) >=
                                                              ledger::majority(voters.size());
    return status;
}

}  // namespace inquest::agreement
