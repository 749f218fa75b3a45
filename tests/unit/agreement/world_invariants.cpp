// What AgreementWorld checks after each step: one state at each index, and safe leases and grants.
#include "heartbeat/core/node/lease.hpp"
#include "tests/unit/agreement/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::test {

using namespace agreement;

/// At one index there is one state.
void AgreementWorld::compare(MemberId id) {
    const ClusterState& state = members_.at(id).agreement->state();
    const auto [first, fresh] = hashes_.try_emplace(state.index, state.hash);
    if (first->second != state.hash) violated(id, fmt::format("differs at {}", state.index));
    compare_members(id);
    compare_grants(id);
    compare_leases(id);
}

/// Each entry as the first member told of it.
void AgreementWorld::note_condemnations(const Applied& applied) {
    if (applied.outcome != EntryRefusal::none || applied.index <= told_of_) return;
    told_of_ = applied.index;
    if (const auto* condemned = std::get_if<Condemned>(&applied.entry.body))
        condemned_[condemned->member] = {.index = applied.index,
                                         .incarnation = condemned->incarnation,
                                         .testifiers = {},
                                         .user = {}};
    if (const auto* acquitted = std::get_if<Acquitted>(&applied.entry.body))
        condemned_.erase(acquitted->member);
    if (const auto* begun = std::get_if<IncarnationBegun>(&applied.entry.body))
        condemned_.erase(begun->member);
    if (const auto* removed = std::get_if<Removed>(&applied.entry.body))
        condemned_.erase(removed->member);
}

/// The core goes by the timings that it follows, by shorter ones in the log as well, and by no
/// longer ones while it is condemned. What is agreed on is as the newest state has it, whoever has
/// that.
void AgreementWorld::compare_leases(MemberId id) {
    Member& member = members_.at(id);
    const ClusterState& state = member.agreement->state();
    if (!state.founded()) return;
    if (state.index > self_fencing_index_) {
        self_fencing_index_ = state.index;
        leases_.clear();
        for (const AgreedMember& agreed : state.members) {
            if (agreed.self_fencing) leases_[agreed.id] = agreed.self_fencing->lease;
        }
    }
    const LedgerView told = member.agreement->ledger_view();
    Duration lease = std::min(state.timing.lease, told.lease_at_most);
    const bool condemned = std::any_of(told.condemned.begin(), told.condemned.end(),
                                       [&](const auto& known) { return known.member == id; });
    if (condemned) lease = std::min(lease, member.lease.value_or(lease));
    member.lease = lease;
    for (const auto& [said, most] : leases_) {
        const auto found = members_.find(said);
        if (found == members_.end() || found->second.agreement == nullptr) continue;
        if (found->second.lease.value_or(most) > most)
            violated(said, fmt::format("its lease is {} ms, and its terms say {} ms",
                                       found->second.lease->count() / 1'000'000,
                                       most.count() / 1'000'000));
    }
}

/// The rule that leases and condemnations rest on (docs/internals/safety.md): once a condemnation
/// is committed, of no voters that anybody names do so many grant that they block a majority.
void AgreementWorld::compare_grants(MemberId id) {
    if (condemned_.empty()) return;
    const LedgerView named = members_.at(id).agreement->ledger_view();
    if (named.voters.empty()) return;
    for (const auto& [condemned, condemnation] : condemned_) {
        std::size_t granting = 0;
        for (const MemberId voter : named.voters) {
            const auto found = members_.find(voter);
            if (found == members_.end() || found->second.agreement == nullptr) continue;
            const LedgerView told = found->second.agreement->ledger_view();
            const auto stands = [&, whom = condemned,
                                 of = condemnation.incarnation](const KnownCondemnation& known) {
                return known.member == whom && known.incarnation >= of;
            };
            const bool withheld = std::any_of(told.condemned.begin(), told.condemned.end(), stands);
            granting += told.grants && told.voters == named.voters && !withheld ? 1 : 0;
        }
        if (granting >= lease_quorum(named.voters.size()))
            violated(id, fmt::format("{} of {} voters grant leases to {}, which entry {} condemns",
                                     granting, named.voters.size(), condemned.value,
                                     condemnation.index));
    }
}

/// The state and the ledger list the same members and voters at the same entry.
void AgreementWorld::compare_members(MemberId id) {
    const Agreement& agreement = *members_.at(id).agreement;
    const ClusterState& state = agreement.state();
    const ledger::Log& log = agreement.ledger().log();
    if (state.index < log.base().value || state.index > log.last().value) return;
    const ledger::Membership membership = log.membership_at(ledger::Index(state.index));
    if (membership.blank() || !state.founded() || state.members.empty()) return;
    const auto& now = membership.now;
    bool same = state.members.size() == now.voters.size() + now.learners.size();
    for (const AgreedMember& member : state.members) {
        same = same && (member.votes == Vote::yes
                            ? std::count(now.voters.begin(), now.voters.end(), member.id) > 0
                            : std::count(now.learners.begin(), now.learners.end(), member.id) > 0);
    }
    if (!same) violated(id, fmt::format("other members than the ledger's at {}", state.index));
}

void AgreementWorld::violated(MemberId id, const std::string& what) {
    if (fault_.empty()) fault_ = fmt::format("member {}: {}", id.value, what);
}

}  // namespace inquest::test
