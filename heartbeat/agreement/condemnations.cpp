#include "heartbeat/agreement/condemnations.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

using Round = Condemnations::Context;

bool has_applied_vm_losses(const Round& round, MemberId member) {
    return round.vms.has_applied_vm_losses(round.fencing.step.replica(), round.followers, member);
}

/// Null unless the core hears the condemned member again.
const AcquitProposal* heard_again(const Round& round, MemberId member) {
    for (const AcquitProposal& proposal : round.fencing.proposals.acquit) {
        if (proposal.member == member) return &proposal;
    }
    return nullptr;
}

ClusterEntry acquittal(const Round& round, const AcquitProposal& proposal) {
    const Replica& replica = round.fencing.step.replica();
    Acquitted acquitted{proposal.member, proposal.condemnation};
    const AgreedMember* member = replica.state.member(proposal.member);
    if (member != nullptr && member->condemnation && member->condemnation->abandoned)
        acquitted.waited =
            round.attempts.known_for(member->condemnation->abandoned->index, replica.now);
    return replica.own_entry(acquitted);
}

void acquit_heard_members(const Round& round) {
    Step& step = round.fencing.step;
    if (!step.replica().is_all_committed()) return;
    for (const AcquitProposal& proposal : round.fencing.proposals.acquit) {
        if (!has_applied_vm_losses(round, proposal.member)) continue;
        if (round.attempts.has_manual_fence_due(round.fencing, proposal.member)) continue;
        step.propose_if_valid(acquittal(round, proposal));
    }
}

/// A member that is heard is acquitted instead, unless it cannot learn which VMs it has lost. An
/// uncommitted entry may be that acquittal.
void record_expired_watchdogs(const Round& round) {
    Step& step = round.fencing.step;
    for (const ElapsedProposal& proposal : round.fencing.proposals.elapsed) {
        const bool is_heard = heard_again(round, proposal.member) != nullptr;
        if (is_heard && has_applied_vm_losses(round, proposal.member)) continue;
        if (!step.replica().is_all_committed()) continue;
        step.propose_if_valid(step.replica().own_entry(
            SelfFenceElapsed{proposal.member, proposal.condemnation, proposal.waited}));
    }
}

/// True if the member is heard, and only an abandoned order or its next report delays the
/// acquittal.
bool awaits_acquittal(const Round& round, MemberId member, const FenceWaits& waits) {
    const AcquitProposal* heard = heard_again(round, member);
    if (heard == nullptr) return false;
    const Replica& replica = round.fencing.step.replica();
    const EntryRefusal refusal = check(replica.state, acquittal(round, *heard));
    if (has_applied_vm_losses(round, member)) return refusal == EntryRefusal::too_soon;
    return (refusal == EntryRefusal::none || refusal == EntryRefusal::too_soon) &&
           waits.ended < reports_missed_max * replica.settings.report_interval;
}

}  // namespace

void Condemnations::propose(const Context& context) const {
    const Proposals& proposals = context.fencing.proposals;
    acquit_heard_members(context);
    record_expired_watchdogs(context);
    for (const CondemnProposal& one : proposals.condemn) condemn(context, one, Cause::silence);
    for (const CondemnProposal& one : proposals.condemn_if_off)
        condemn(context, one, Cause::power_off);
    for (const CondemnProposal& one : proposals.condemn_if_owner)
        condemn(context, one, Cause::no_lease);
    context.attempts.advance(context.fencing, [&](MemberId member, const FenceWaits& waits) {
        return awaits_acquittal(context, member, waits);
    });
}

/// The bus announces a new boot before its first heartbeat. The silence of the previous boot must
/// not count against it.
bool Condemnations::is_boot_old_enough(const Replica& replica, MemberId member) const {
    const auto known = boots_known_.find(member);
    const Instant since = known == boots_known_.end() ? older_boots_known_ : known->second;
    return replica.now >= after(since, replica.state.timing.condemn_after);
}

bool Condemnations::has_evidence(const Context& context, const AgreedMember& member,
                                 const CondemnProposal& proposal, Cause cause) const {
    const Replica& replica = context.fencing.step.replica();
    switch (cause) {
        case Cause::silence: return is_boot_old_enough(replica, member.id);
        case Cause::power_off:
            return owns_any(replica.state, member.id) &&
                   context.fencing.power.is_off_since(replica.state, member,
                                                      replica.now - proposal.silence);
        case Cause::no_lease: break;
    }
    // Without a coordinator the member could neither report a new boot nor follow the voters.
    return owns_any(replica.state, member.id) && is_boot_old_enough(replica, member.id) &&
           replica.now >= after(replica.coordinator_since, own_report_time);
}

void Condemnations::condemn(const Context& context, const CondemnProposal& proposal,
                            Cause cause) const {
    Step& step = context.fencing.step;
    const Replica& replica = step.replica();
    const AgreedMember* member = replica.state.member(proposal.member);
    if (member == nullptr || context.tail.condemns(member->id)) return;
    if (!has_evidence(context, *member, proposal, cause)) return;
    const Condemned condemned{.member = member->id,
                              .incarnation = member->incarnation,
                              .hold = context.attempts.first_hold(context.fencing, *member),
                              .silence = proposal.silence,
                              .testifiers = proposal.testifiers,
                              .wall_seconds = replica.wall_seconds(),
                              .cause = cause};
    // Another cause in this round must find the entry.
    if (step.propose_if_valid(replica.own_entry(condemned))) context.tail.scan(replica);
}

void Condemnations::on_snapshot(Instant now) {
    boots_known_.clear();
    older_boots_known_ = now;
}

void Condemnations::forget_removed(const ClusterState& state) {
    std::erase_if(boots_known_,
                  [&](const auto& one) { return state.member(one.first) == nullptr; });
}

}  // namespace inquest::agreement
