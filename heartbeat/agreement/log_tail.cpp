#include "heartbeat/agreement/log_tail.hpp"

#include "heartbeat/agreement/levels.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/departure_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

KnownCondemnation::Stage stage_of(const Condemnation& condemnation) {
    if (condemnation.receipt != Receipt::none) return KnownCondemnation::Stage::fenced;
    return condemnation.hold == Hold::none ? KnownCondemnation::Stage::committed
                                           : KnownCondemnation::Stage::held;
}

KnownCondemnation condemnation_of(const AgreedMember& member, Duration margin) {
    const Condemnation& condemnation = *member.condemnation;
    KnownCondemnation known{.member = member.id,
                            .incarnation = condemnation.incarnation,
                            .index = condemnation.index,
                            .stage = stage_of(condemnation),
                            .receipt = condemnation.receipt,
                            .cause = condemnation.cause};
    if (!can_self_fence(member)) return known;
    known.self_fence_wait = self_fence_wait(*member.self_fencing, margin);
    known.reset_wait = reset_wait(*member.self_fencing, margin);
    return known;
}

}  // namespace

std::optional<std::string> LogTail::scan(const Replica& replica) {
    if (replica.status == Replica::Status::failed) return std::nullopt;
    const ledger::Log& log = replica.raft.log();
    const ledger::Index applied(replica.state.index);
    const auto is_applied = [&](const auto& entry) { return entry.index <= applied.value; };
    std::erase_if(condemnations_, is_applied);
    std::erase_if(leases_, is_applied);
    const bool is_intact =
        scanned_ >= applied && scanned_ <= log.last() && log.term_at(scanned_) == scanned_term_;
    if (!is_intact) {
        condemnations_.clear();
        leases_.clear();
        scanned_ = applied;
    }
    std::optional<std::string> release;
    for (ledger::Index index = scanned_ + 1; index <= log.last(); index = index + 1) {
        if (!release) release = version_needed(log.at(index).bytes);
        const auto read = wire::decode_entry(log.at(index).bytes);
        if (!read) continue;
        if (const auto* set = std::get_if<TimingSet>(&read->body))
            leases_.push_back({index.value, set->timing.lease});
        if (const auto* condemned = std::get_if<Condemned>(&read->body))
            condemnations_.push_back({.member = condemned->member,
                                      .incarnation = condemned->incarnation,
                                      .index = index.value});
    }
    scanned_ = log.last();
    scanned_term_ = log.last_term();
    return release;
}

bool LogTail::condemns(MemberId member) const {
    return std::ranges::count(condemnations_, member, &KnownCondemnation::member) > 0;
}

LedgerView LogTail::view(const Replica& replica) const {
    const ClusterState& state = replica.state;
    const ledger::Membership& membership = replica.raft.membership();
    LedgerView view{.voters = membership.settled >= membership.changed ? membership.now.voters
                                                                       : membership.before,
                    .grants = false,
                    .armed = state.armed == Armed::yes,
                    .condemned = {}};
    std::sort(view.voters.begin(), view.voters.end());
    // A suspended voter grants too: it acknowledges no new condemnation, so it is part of no
    // majority that condemns.
    view.grants =
        replica.status == Replica::Status::member && ledger::contains(view.voters, replica.self());
    if (replica.lacks_entries) view.grants = false;
    view.voters_settled = replica.voters_settled();
    view.may_send_beats = !replica.is_on_another_machine();
    for (const AgreedMember& member : state.members) {
        if (member.condemnation)
            view.condemned.push_back(condemnation_of(member, state.timing.margin));
        view.boots.push_back({member.id, member.incarnation, member.boot_tag,
                              has_departed(state, member), hang_limit(state, member)});
    }
    for (const AppendedLease& lease : leases_)
        view.lease_at_most = std::min(view.lease_at_most, lease.length);
    // The view has one condemnation for each member, that of its newest incarnation.
    for (const KnownCondemnation& appended : condemnations_) {
        auto* const known = std::find_if(
            view.condemned.begin(), view.condemned.end(),
            [&](const KnownCondemnation& each) { return each.member == appended.member; });
        if (known != view.condemned.end()) {
            if (known->incarnation < appended.incarnation) *known = appended;
        } else if (view.condemned.size() < view.condemned.capacity()) {
            view.condemned.push_back(appended);
        } else {
            view.grants = false;  // safer than a grant to the member that does not fit
        }
    }
    return view;
}

}  // namespace inquest::agreement
