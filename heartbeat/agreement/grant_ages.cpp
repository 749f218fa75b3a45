#include "heartbeat/agreement/grant_ages.hpp"

#include "heartbeat/core/settings/quorum.hpp"

#include <algorithm>
#include <functional>

namespace inquest::agreement {
namespace {

/// A voter that restarts without the condemnation on its disk would grant again.
bool may_state_age(const Replica& replica) { return replica.is_durable(); }

/// `inquest fence off` asks for a power-off. An early receipt would cancel the device's order.
bool is_manual(const ClusterState& state, MemberId id) {
    const AgreedMember* member = state.member(id);
    return member != nullptr && member->condemnation && !member->condemnation->requested_by.empty();
}

}  // namespace

void GrantAges::report(Step& step, const Proposals& proposals) {
    const Replica& replica = step.replica();
    if (proposals.elapsed_since_grant.empty() || step.now() < report_due_) return;
    if (replica.coordinator() == no_member_id || !may_state_age(replica)) return;
    report_due_ = step.now() + replica.settings.poll_interval();
    for (const ElapsedProposal& own : proposals.elapsed_since_grant)
        step.send(replica.coordinator(), GrantAgeReport{own.member, own.condemnation, own.waited});
}

void GrantAges::take(const ClusterState& state, MemberId from, const GrantAgeReport& report) {
    const AgreedMember* member = state.member(report.member);
    if (member == nullptr || !member->condemnation || from == report.member) return;
    if (member->condemnation->index == report.condemnation) reports_[{member->id, from}] = report;
}

std::vector<ElapsedProposal> GrantAges::elapsed(const Replica& replica,
                                                const Proposals& proposals) const {
    std::vector<ElapsedProposal> shared;
    if (!may_state_age(replica) || replica.voters_settled() != proposals.voters_settled)
        return shared;
    const ledger::Voters& voters = replica.raft.membership().now.voters;
    const auto majority = static_cast<std::size_t>(votes_needed(static_cast<int>(voters.size())));
    for (const ElapsedProposal& own : proposals.elapsed_since_grant) {
        if (is_manual(replica.state, own.member)) continue;
        std::vector<Duration> ages;
        for (const MemberId voter : voters) {
            const auto known = reports_.find({own.member, voter});
            if (voter == replica.self())
                ages.push_back(own.waited);
            else if (known != reports_.end() && known->second.condemnation == own.condemnation)
                ages.push_back(known->second.age);
        }
        if (ages.size() < majority) continue;
        std::ranges::sort(ages, std::greater{});
        shared.push_back({own.member, own.condemnation, std::min(own.waited, ages[majority - 1])});
    }
    return shared;
}

void GrantAges::forget_removed(const ClusterState& state) {
    std::erase_if(reports_, [&](const auto& one) {
        const auto [member, voter] = one.first;
        return state.member(member) == nullptr || state.member(voter) == nullptr;
    });
}

}  // namespace inquest::agreement
