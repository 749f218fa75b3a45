// Condemnations: what the coordinator makes of its core's proposals, and what a member's core is
// told of those that stand.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

KnownCondemnation::Stage stage_of(const Condemnation& condemnation) {
    using Stage = KnownCondemnation::Stage;
    if (condemnation.receipt != Receipt::none) return Stage::proven;
    return condemnation.hold == Hold::none ? Stage::committed : Stage::held;
}

KnownCondemnation known(const AgreedMember& member, Duration margin) {
    const Condemnation& condemnation = *member.condemnation;
    KnownCondemnation known{.member = member.id,
                            .incarnation = condemnation.incarnation,
                            .index = condemnation.index,
                            .stage = stage_of(condemnation),
                            .receipt = condemnation.receipt,
                            .cause = condemnation.cause};
    if (proves_itself(member))
        known.self_fence_wait = self_fence_wait(*member.self_fencing, margin);
    return known;
}

}  // namespace

// ---- What the core is told ----------------------------------------------------------------------

/// Entries behind the state are read once each; from the beginning where some were truncated.
void Agreement::search_log() {
    if (part_ == Part::ended) return;
    const ledger::Log& log = ledger_.log();
    std::erase_if(appended_,
                  [&](const KnownCondemnation& known) { return known.index <= state_.index; });
    std::erase_if(appended_leases_,
                  [&](const AppendedLease& lease) { return lease.index <= state_.index; });
    const ledger::Index applied(state_.index);
    const bool goes_on =
        searched_ >= applied && searched_ <= log.last() && log.term_at(searched_) == searched_term_;
    if (!goes_on) {
        appended_.clear();
        appended_leases_.clear();
        searched_ = applied;
    }
    for (ledger::Index index = searched_ + 1; index <= log.last(); index = index + 1) {
        note_above(log.at(index).bytes);
        const auto read = wire::decode_entry(log.at(index).bytes);
        if (!read) continue;
        if (const auto* set = std::get_if<TimingSet>(&read->body))
            appended_leases_.push_back({index.value, set->timing.lease});
        if (const auto* condemned = std::get_if<Condemned>(&read->body))
            appended_.push_back({.member = condemned->member,
                                 .incarnation = condemned->incarnation,
                                 .index = index.value});
    }
    searched_ = log.last();
    searched_term_ = log.last_term();
}

/// Do the others know this node by another machine still? Then what ran there may run on.
bool Agreement::is_on_another_machine() const {
    const AgreedMember* self = state_.member(settings_.ledger.self);
    if (self == nullptr || !settings_.boot || self->machine == MachineId{}) return false;
    const IncarnationBegun& boot = *settings_.boot;
    const bool is_same_boot =
        self->incarnation == boot.incarnation && self->boot_tag == boot.boot_tag;
    return !is_same_boot && boot.machine != MachineId{} && self->machine != boot.machine;
}

LedgerTold Agreement::told() const {
    const ledger::Membership& membership = ledger_.membership();
    LedgerTold told{.voters = membership.settled >= membership.changed ? membership.now.voters
                                                                       : membership.before,
                    .grants = false,
                    .armed = state_.armed == Armed::yes,
                    .condemned = {}};
    std::sort(told.voters.begin(), told.voters.end());
    // A frozen voter grants too: it acknowledges no new condemnation, so it is part of no majority
    // that condemns (docs/internals/safety.md).
    told.grants = part_ == Part::taken && ledger::contains(told.voters, settings_.ledger.self);
    told.speaks = !is_on_another_machine();
    for (const AgreedMember& member : state_.members) {
        if (member.condemnation) told.condemned.push_back(known(member, state_.timing.margin));
        told.boots.push_back({member.id, member.incarnation, member.boot_tag});
    }
    for (const AppendedLease& lease : appended_leases_)
        told.lease_at_most = std::min(told.lease_at_most, lease.length);
    // One line for each member: of an incarnation that stands condemned nothing new is said.
    for (const KnownCondemnation& appended : appended_) {
        auto* const known = std::find_if(
            told.condemned.begin(), told.condemned.end(),
            [&](const KnownCondemnation& each) { return each.member == appended.member; });
        if (known != told.condemned.end()) {
            if (known->incarnation < appended.incarnation) *known = appended;
        } else if (told.condemned.size() < told.condemned.capacity()) {
            told.condemned.push_back(appended);
        } else {
            told.grants = false;  // to nobody, before it could be to the wrong one
        }
    }
    return told;
}

// ---- What the coordinator does ------------------------------------------------------------------

/// Only what holds now is asked for: the core says it again at its next wake.
void Agreement::on(const Proposals& proposals, Instant now, Actions& out) {
    if (frozen() || !coordinates()) return;
    if (ledger_.log().term_at(ledger_.committed()) != ledger_.term()) return;
    if (ledger_.committed() == ledger_.log().last()) {
        for (const AcquitProposal& proposal : proposals.acquit) {
            if (!knows_its_losses(proposal.member, now)) continue;
            if (has_a_wish_to_fulfil(proposal.member, proposals, now)) continue;
            const ClusterEntry entry = acquittal(proposal, now);
            if (check(state_, entry) == EntryRefusal::none) propose(entry, now, out);
        }
    }
    for (const ElapsedProposal& proposal : proposals.elapsed) {
        // A node that is heard is acquitted instead, unless it cannot learn which VMs it has lost.
        const bool is_heard =
            std::any_of(proposals.acquit.begin(), proposals.acquit.end(),
                        [&](const AcquitProposal& each) { return each.member == proposal.member; });
        if (!is_heard || !knows_its_losses(proposal.member, now)) prove(proposal, now, out);
    }
    for (const CondemnProposal& proposal : proposals.condemn)
        condemn(proposal, Cause::silence, proposals, now, out);
    for (const CondemnProposal& proposal : proposals.if_off)
        condemn(proposal, Cause::power_off, proposals, now, out);
    for (const CondemnProposal& proposal : proposals.if_owner)
        condemn(proposal, Cause::no_lease, proposals, now, out);
    fence(proposals, now, out);
}

ClusterEntry Agreement::acquittal(const AcquitProposal& proposal, Instant now) {
    Acquitted acquitted{proposal.member, proposal.condemnation};
    const AgreedMember* member = std::as_const(state_).member(proposal.member);
    if (member != nullptr && member->condemnation && member->condemnation->abandoned)
        acquitted.waited =
            known_for(member->condemnation->abandoned->index, FenceMoment::begun, now);
    ClusterEntry entry{.asked_by = settings_.ledger.self, .wall_seconds = wall_seconds(now)};
    entry.body = acquitted;
    return entry;
}

/// The node is heard, and only an abandoned order or its next report delays its acquittal. Another
/// attempt would switch off a healthy node.
bool Agreement::waits_for_acquittal(MemberId member, const Proposals& proposals,
                                    const FenceWaits& waits, Instant now) {
    const auto heard =
        std::find_if(proposals.acquit.begin(), proposals.acquit.end(),
                     [&](const AcquitProposal& each) { return each.member == member; });
    if (heard == proposals.acquit.end()) return false;
    const EntryRefusal refusal = check(state_, acquittal(*heard, now));
    if (knows_its_losses(member, now)) return refusal == EntryRefusal::too_soon;
    return (refusal == EntryRefusal::none || refusal == EntryRefusal::too_soon) &&
           waits.ended < reports_missed_max * settings_.report_interval;
}

/// A node may have lost VMs by a receipt or a partial storage cut. Acquitted, it gets leases again
/// while its own state still calls it their owner, so it must apply that loss first.
bool Agreement::knows_its_losses(MemberId member, Instant now) const {
    const AgreedMember* known = state_.member(member);
    // A person's wish may have replaced a condemnation that had its receipt.
    const bool is_proven =
        known != nullptr && known->condemnation &&
        (is_accounted_for(*known->condemnation) || !known->condemnation->cut.empty());
    return !is_proven || state_.vms.list.empty() || member == settings_.ledger.self ||
           follows(member, vms_changed_at_, now);
}

/// Not while anything is on its way: it may be the acquittal.
void Agreement::prove(const ElapsedProposal& proposal, Instant now, Actions& out) {
    if (ledger_.committed() != ledger_.log().last()) return;
    ClusterEntry entry{.asked_by = settings_.ledger.self, .wall_seconds = wall_seconds(now)};
    entry.body = SelfFenceElapsed{proposal.member, proposal.condemnation, proposal.waited};
    if (check(state_, entry) == EntryRefusal::none) propose(entry, now, out);
}

/// A boot that the bus has told of is silent for as long as it can be heard, whatever the boot
/// before it was.
bool Agreement::has_had_its_time(MemberId member, Instant now) const {
    const auto begun = begun_.find(member);
    const Instant since = begun == begun_.end() ? begun_before_ : begun->second;
    return now >= after(since, state_.timing.condemn_after);
}

bool Agreement::has_evidence(const AgreedMember& member, const CondemnProposal& proposal,
                             Cause cause, Instant now) const {
    switch (cause) {
        case Cause::silence: return has_had_its_time(member.id, now);
        case Cause::power_off:
            return owns_any(state_, member.id) &&
                   witness_.level_off(state_, member, now - proposal.silence).has_value();
        case Cause::no_lease: break;
    }
    // Without a coordinator the member could neither report a new boot nor follow the voters.
    return owns_any(state_, member.id) && has_had_its_time(member.id, now) &&
           now >= after(coordinator_since_, own_report_time);
}

void Agreement::condemn(const CondemnProposal& proposal, Cause cause, const Proposals& all,
                        Instant now, Actions& out) {
    const AgreedMember* member = state_.member(proposal.member);
    const bool is_asked = std::any_of(
        appended_.begin(), appended_.end(),
        [&](const KnownCondemnation& known) { return known.member == proposal.member; });
    if (member == nullptr || is_asked || !has_evidence(*member, proposal, cause, now)) return;
    ClusterEntry entry{.asked_by = settings_.ledger.self, .wall_seconds = wall_seconds(now)};
    entry.body =
        Condemned{.member = proposal.member,
                  .incarnation = member->incarnation,
                  .hold = is_off(*member, now) ? Hold::none
                                               : holds_.hold_for(hold_context(all, now), *member),
                  .silence = proposal.silence,
                  .witnesses = proposal.witnesses,
                  .wall_seconds = wall_seconds(now),
                  .cause = cause};
    if (check(state_, entry) != EntryRefusal::none) return;
    propose(entry, now, out);
    search_log();
}

/// Below level 3 no entry can say that an attempt rests on it.
std::optional<std::size_t> Agreement::level_off(const AgreedMember& member, Instant now) const {
    if (state_.level < 3 || ledger::contains(contacts_.heard, member.id)) return std::nullopt;
    return witness_.level_off(state_, member, now - PowerWitness::answer_lasts);
}

Holds::Context Agreement::hold_context(const Proposals& proposals, Instant now) const {
    return {.state = state_,
            .proposals = proposals,
            .is_off = [this, now](const AgreedMember& member) { return is_off(member, now); },
            .now = now,
            .wall_seconds = wall_seconds(now)};
}

}  // namespace inquest::agreement
