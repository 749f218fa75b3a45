#include "heartbeat/agreement/condemnations.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/placement/remedy.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

bool has_applied_revocations(const Condemnations::Context& context, MemberId member) {
    return context.vms.has_applied_revocations(context.fencing.step.replica(), context.followers,
                                               member);
}

/// Null unless the core hears the condemned member again.
const AcquitProposal* heard_again(const Condemnations::Context& context, MemberId member) {
    for (const AcquitProposal& proposal : context.fencing.proposals.acquit) {
        if (proposal.member == member) return &proposal;
    }
    return nullptr;
}

ClusterEntry acquittal(const Condemnations::Context& context, const AcquitProposal& proposal) {
    const Replica& replica = context.fencing.step.replica();
    Acquitted acquitted{proposal.member, proposal.condemnation};
    const AgreedMember* member = replica.state.member(proposal.member);
    if (member != nullptr && member->condemnation && member->condemnation->abandoned)
        acquitted.waited =
            context.attempts.known_for(member->condemnation->abandoned->index, replica.now);
    return replica.own_entry(acquitted);
}

bool is_condemned_for_storage(const ClusterState& state, MemberId id) {
    const AgreedMember* member = state.member(id);
    return member != nullptr && member->condemnation &&
           member->condemnation->cause == Cause::lost_storage &&
           member->condemnation->receipt == Receipt::none;
}

/// A member that is condemned for its storage is heard all along. Only the end of that reason
/// speaks for it.
bool does_storage_fence_help(const Condemnations::Context& context, MemberId member) {
    const Replica& replica = context.fencing.step.replica();
    if (!is_condemned_for_storage(replica.state, member)) return false;
    const placement::Hosts hosts = context.vms.hosts(replica);
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host != hosts.end() &&
           placement::helps_to_fence(replica.state, hosts, *host, replica.wall_seconds());
}

/// A stranded member cannot report that its VMs have ended, so it is fenced as if it were silent.
Proposals without_stranded(const Condemnations::Context& context) {
    const auto& stranded = context.fencing.step.replica().reachability.stranded;
    Proposals proposals = context.fencing.proposals;
    proposals.acquit.clear();
    for (const AcquitProposal& one : context.fencing.proposals.acquit) {
        if (!ledger::contains(stranded, one.member) ||
            !does_storage_fence_help(context, one.member))
            proposals.acquit.push_back(one);
    }
    return proposals;
}

/// True if a member is to be fenced although it is heard.
bool stays_condemned(const Condemnations::Context& context, MemberId member) {
    const ClusterState& state = context.fencing.step.state();
    if (is_condemned_for_storage(state, member)) {
        if (!does_storage_fence_help(context, member)) return false;
        if (state.member(member)->condemnation->requested_by.empty()) return true;
    }
    return context.attempts.has_manual_fence_due(context.fencing, member);
}

void acquit_heard_members(const Condemnations::Context& context) {
    Step& step = context.fencing.step;
    if (!step.replica().is_all_committed()) return;
    for (const AcquitProposal& proposal : context.fencing.proposals.acquit) {
        if (!has_applied_revocations(context, proposal.member)) continue;
        if (stays_condemned(context, proposal.member)) continue;
        step.propose_if_valid(acquittal(context, proposal));
    }
}

/// A member that is heard is acquitted instead, unless it cannot learn which VMs were revoked. An
/// uncommitted entry may be that acquittal.
void record_expired_watchdogs(const Condemnations::Context& context) {
    Step& step = context.fencing.step;
    const Proposals& proposals = context.fencing.proposals;
    std::vector<ElapsedProposal> elapsed = context.grant_ages.elapsed(step.replica(), proposals);
    elapsed.insert(elapsed.end(), proposals.elapsed.begin(), proposals.elapsed.end());
    for (const ElapsedProposal& proposal : elapsed) {
        const bool is_heard = heard_again(context, proposal.member) != nullptr;
        if (is_heard && has_applied_revocations(context, proposal.member)) continue;
        if (!step.replica().is_all_committed()) continue;
        step.propose_if_valid(step.replica().own_entry(
            SelfFenceElapsed{proposal.member, proposal.condemnation, proposal.waited}));
    }
}

/// An order that was repeated and cancelled again ends later than its attempt's timeout. The member
/// that has it is still there, and will report that.
bool awaits_cancelled_order(const Condemnations::Context& context, const Condemnation& stands,
                            const FenceWaits& waits) {
    if (stands.cause != Cause::silence || !stands.attempt) return false;
    const auto timeout = awaited_timeout(context.fencing.step.state(), *stands.attempt);
    return timeout && waits.begun < 2 * (confirmation_lifetime + *timeout + fence_answer_time) &&
           std::ranges::all_of(stands.attempt->tasks, [&](const FenceTask& task) {
               return !awaits_device(task) ||
                      ledger::contains(context.fencing.proposals.fence_executors, task.by);
           });
}

/// True if the member is heard, and only an abandoned order or its next report delays the
/// acquittal. A fence for lost storage that no longer helps gets no new attempt either.
bool awaits_acquittal(const Condemnations::Context& context, MemberId member,
                      const FenceWaits& waits) {
    const AcquitProposal* heard = heard_again(context, member);
    if (heard == nullptr) return false;
    const Replica& replica = context.fencing.step.replica();
    if (!replica.state.member(member)->condemnation->freed_vms.empty())
        return waits.ended < self_report_grace;
    if (is_condemned_for_storage(replica.state, member))
        return !does_storage_fence_help(context, member);
    if (awaits_cancelled_order(context, *replica.state.member(member)->condemnation, waits))
        return true;
    const EntryRefusal refusal = check(replica.state, acquittal(context, *heard));
    if (has_applied_revocations(context, member)) return refusal == EntryRefusal::too_soon;
    return (refusal == EntryRefusal::none || refusal == EntryRefusal::too_soon) &&
           waits.ended < reports_missed_max * replica.settings.report_interval;
}

}  // namespace

void Condemnations::propose(const Context& context) const {
    const FenceAttempts::Context& fencing = context.fencing;
    if (fencing.step.replica().reachability.stranded.empty()) return propose_in_order(context);
    const Proposals proposals = without_stranded(context);
    propose_in_order({{fencing.step, proposals, fencing.power, fencing.orders},
                      context.attempts,
                      context.tail,
                      context.vms,
                      context.followers,
                      context.grant_ages});
}

void Condemnations::propose_in_order(const Context& context) const {
    const Proposals& proposals = context.fencing.proposals;
    acquit_heard_members(context);
    record_expired_watchdogs(context);
    // The first cause with evidence counts. A late panic still brings its delay for a crash dump.
    for (const CondemnProposal& one : proposals.condemn) {
        for (const Cause cause : {Cause::panic, Cause::silence}) condemn(context, one, cause);
    }
    for (const CondemnProposal& one : proposals.condemn_if_off) {
        for (const Cause cause : {Cause::power_off, Cause::panic}) condemn(context, one, cause);
    }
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

/// A later heartbeat voids the message. Heartbeats that were under way with it do not.
bool Condemnations::has_panicked(const Replica& replica, const AgreedMember& member,
                                 Duration silence) const {
    const auto panic = panics_.find(member.id);
    return panic != panics_.end() && panic->second.incarnation == member.incarnation &&
           replica.now - panic->second.announced <= silence + replica.state.timing.path_limit;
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
        case Cause::panic:
            return owns_any(replica.state, member.id) &&
                   has_panicked(replica, member, proposal.silence);
        case Cause::lost_storage: return false;
        case Cause::no_lease: break;
    }
    // Without a coordinator the member could neither report a new boot nor follow the voters.
    return owns_any(replica.state, member.id) && is_boot_old_enough(replica, member.id) &&
           replica.now >= after(replica.coordinator_since, self_report_grace);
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
    const auto is_removed = [&](const auto& one) { return state.member(one.first) == nullptr; };
    std::erase_if(boots_known_, is_removed);
    std::erase_if(panics_, is_removed);
}

}  // namespace inquest::agreement
