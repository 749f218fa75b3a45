// Proposes condemnations and acquittals, and applies the ledger's decisions to the verdicts.
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

std::string_view describe_receipt(Receipt receipt) {
    switch (receipt) {
        case Receipt::none: return "it is not fenced yet";
        case Receipt::operator_confirmed: return "an operator has confirmed that it is off";
        case Receipt::self_fence_elapsed:
            return "it has self-fenced (its lease and its watchdog have run out)";
        case Receipt::no_vms: return "it has reported that it runs no VMs";
        case Receipt::power_off: return "a fence device has switched it off and confirmed that";
        case Receipt::storage_cut: return "fence devices have cut it off from all storage";
    }
    return "?";
}

}  // namespace

const KnownCondemnation* Node::condemnation(std::size_t index) const {
    const auto* const found = std::find_if(
        ledger_.condemned.begin(), ledger_.condemned.end(),
        [&](const KnownCondemnation& known) { return known.member == roster_.id(index); });
    return found == ledger_.condemned.end() ? nullptr : found;
}

/// Includes an uncommitted entry, because this node may have acknowledged it already.
bool Node::is_condemned(std::size_t index, Incarnation incarnation) const {
    const KnownCondemnation* known = condemnation(index);
    return known != nullptr && incarnation <= known->incarnation;
}

/// Refines a verdict with the ledger's decisions. A peer that is heard is never shown as fenced.
Verdict Node::refine_by_ledger(std::size_t index, Verdict verdict) const {
    using Stage = KnownCondemnation::Stage;
    if (verdict == Verdict::alive && has_duplicate(index)) return Verdict::degraded;
    if (!is_condemned(index, peers_[index].evidence.incarnation())) return verdict;
    const Stage stage = condemnation(index)->stage;
    const bool missed =
        verdict == Verdict::lost || verdict == Verdict::suspect || verdict == Verdict::unknown;
    // A returning node may reach the ledger a moment before its beats arrive.
    const bool returns = condemnation(index)->receipt == Receipt::no_vms &&
                         woke_ < peers_[index].fenced_at.value_or(woke_) + 2 * limits_.limit;
    if (stage == Stage::fenced && missed && !returns) return Verdict::fenced;
    if (stage == Stage::held && verdict == Verdict::lost) return Verdict::held;
    return verdict == Verdict::alive && contradicts_fence_device(index) ? Verdict::degraded
                                                                        : verdict;
}

void Node::record_receipt_times(Instant now) {
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const KnownCondemnation* known = condemnation(index);
        const bool is_fenced = known != nullptr && known->stage == KnownCondemnation::Stage::fenced;
        std::optional<Instant>& since = peers_[index].fenced_at;
        since = !is_fenced ? std::nullopt : since ? since : std::optional(now);
        Peer& peer = peers_[index];
        if (is_fenced && known->receipt == Receipt::power_off) {
            peer.powered_off_at = peer.powered_off_at.value_or(now);
        } else {
            peer.powered_off_at.reset();
            peer.has_outlived_power_off = false;
        }
    }
}

/// A beat may arrive late, but it was sent after the beat that it echoes.
void Node::check_power_off(std::size_t index, Incarnation boot, Instant sent_after) {
    // Longer than a host runs on the charge of its power supply.
    constexpr Duration hold_up_time = std::chrono::seconds(2);
    Peer& peer = peers_[index];
    const KnownCondemnation* known = condemnation(index);
    if (known == nullptr || !peer.powered_off_at || boot != known->incarnation) return;
    if (sent_after > *peer.powered_off_at + hold_up_time) peer.has_outlived_power_off = true;
}

/// True if the peer is heard although a fence device has reported it off. With other receipts the
/// peer is acquitted, but a wrong device needs the administrator's attention. Beats sent just
/// before the power-off count for one path limit here, and for one more in other members' views.
bool Node::contradicts_fence_device(std::size_t index) const {
    const KnownCondemnation* known = condemnation(index);
    if (known == nullptr || known->stage != KnownCondemnation::Stage::fenced) return false;
    const bool by_device =
        known->receipt == Receipt::power_off || known->receipt == Receipt::storage_cut;
    const auto fenced_at = peers_[index].fenced_at;
    if (!fenced_at || woke_ < *fenced_at + 2 * limits_.limit) return false;
    return by_device && heard_incarnation(index) == known->incarnation;
}

/// The peer's newest incarnation that a member of this partition hears now; 0: none.
Incarnation Node::heard_incarnation(std::size_t index) const {
    const Peer& peer = peers_[index];
    Incarnation newest;
    for (const std::uint8_t observer : peer.assessment.hearing)
        newest = std::max(newest, matrix_.view(observer).of[index].incarnation);
    if (peer.assessment.relayed) newest = std::max(newest, peer.evidence.incarnation());
    return newest;
}

/// True if another member hears this node's current incarnation.
bool Node::is_heard_itself(Instant now) const {
    const std::size_t self = roster_.self();
    for (std::size_t observer = 0; observer < roster_.size(); ++observer) {
        if (observer == self || !matrix_.current(observer, now)) continue;
        const bool hears =
            matrix_.says(observer, self, identity_.incarnation, now) == Testimony::hears;
        if (hears && matrix_.view(observer).of[self].incarnation == identity_.incarnation)
            return true;
    }
    return false;
}

/// True if the cause of the condemnation has ended. Being heard is not enough after a lost lease,
/// since a node that receives nothing can still send. Only the coordinator can judge lost storage.
bool Node::is_back(std::size_t index, const KnownCondemnation& known, Instant now) const {
    const bool is_heard = index == roster_.self()
                              ? known.incarnation == identity_.incarnation && is_heard_itself(now)
                              : heard_incarnation(index) == known.incarnation;
    return is_heard && (known.cause != Cause::no_lease || has_lease_quorum(index, now));
}

/// Pre: the peer is lost.
void Node::propose_condemnation(std::size_t index, Instant now, Proposals& proposals) const {
    const Peer& peer = peers_[index];
    const Instant silent = silent_since(peer);
    CondemnProposal proposal{roster_.id(index), now - silent, {}};
    for (const std::uint8_t testifier : peer.assessment.not_hearing) {
        if (roster_.votes(testifier)) proposal.testifiers.push_back(roster_.id(testifier));
    }
    (now < silence_deadline(index) ? proposals.condemn_if_off : proposals.condemn)
        .push_back(proposal);
}

/// A condemned node may be the coordinator when it is heard again, so it also proposes its own
/// acquittal.
void Node::emit_proposals(Instant now, Actions& out) const {
    Proposals proposals;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const KnownCondemnation* known = condemnation(index);
        if (known != nullptr && is_back(index, *known, now))
            proposals.acquit.push_back({roster_.id(index), known->index});
        if (index == roster_.self()) continue;
        const Peer& peer = peers_[index];
        const bool may_condemn = known == nullptr && ledger_.armed;
        if (may_condemn && now > unreachable_deadline(peer))
            proposals.condemn_if_owner.push_back({roster_.id(index),
                                                  now - peer.voter_reachability.last(),
                                                  peer.voter_reachability.missing()});
        if (peer.assessment.verdict == Verdict::left) proposals.left.push_back(roster_.id(index));
        if (peer.assessment.verdict != Verdict::lost) continue;
        proposals.lost.push_back(roster_.id(index));
        if (may_condemn) propose_condemnation(index, now, proposals);
    }
    proposals.fence_executors.push_back(identity_.self);
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const bool is_up =
            peers_[index].verdict == Verdict::alive || peers_[index].verdict == Verdict::degraded;
        if (index != roster_.self() && is_up)
            proposals.fence_executors.push_back(roster_.id(index));
    }
    for (const KnownCondemnation& known : ledger_.condemned) {
        proposals.awaits_receipt = proposals.awaits_receipt || awaits_receipt(known.stage);
        propose_elapsed(known, now, proposals);
    }
    if (!proposals.empty()) out.emplace_back(proposals);
}

/// Explains the condemnation of a member, and what would end it.
Explanation Node::explain_condemnation(std::size_t index, Instant now) const {
    using Stage = KnownCondemnation::Stage;
    const KnownCondemnation& known = *condemnation(index);
    const std::string& name = roster_.name(index);
    Explanation leaf;
    switch (known.stage) {
        case Stage::appended:
            leaf.claim = fmt::format(
                "the coordinator has proposed its condemnation (entry {}), which is not committed "
                "yet",
                known.index);
            break;
        case Stage::committed:
            leaf.claim = fmt::format(
                "its incarnation {} is condemned by entry {}: its lease is not renewed, and it is "
                "not fenced yet",
                known.incarnation.value, known.index);
            break;
        case Stage::held:
            leaf.claim = fmt::format(
                "its incarnation {} is condemned by entry {} and held: other nodes are missing "
                "too, or may have been fenced recently",
                known.incarnation.value, known.index);
            break;
        case Stage::fenced:
            leaf.claim =
                fmt::format("its incarnation {} is condemned by entry {}, and {}",
                            known.incarnation.value, known.index, describe_receipt(known.receipt));
            break;
    }
    if (awaits_receipt(known.stage)) {
        const std::optional<Duration> left = self_fence_left(known, now);
        leaf.rule = !left ? "self-fencing does not count for it, so waiting does not fence it"
                          : fmt::format(
                                "its lease and its watchdog run out at most {} after its "
                                "condemnation is known (at most {} left on this node's clock; "
                                "`inquest health` says when its VMs are expected to start)",
                                format_duration(*known.self_fence_wait), format_duration(*left));
    }
    if (known.cause == Cause::power_off)
        leaf.because.push_back({.claim =
                                    "its fence devices reported \"on\" while it was heard, and "
                                    "\"off\" after its last beat: condemn_after was not awaited"});
    if (known.cause == Cause::panic)
        leaf.because.push_back({.claim = "its kernel announced a panic as it fell silent: "
                                         "condemn_after was not awaited"});
    if (known.cause == Cause::no_lease) {
        leaf.because.push_back({.claim = "it owned guarded VMs, and too few voters had reached it "
                                         "to renew its lease"});
        leaf.would_have_changed_it.push_back(
            fmt::format("a heartbeat from {} which shows that it hears enough voters again", name));
    }
    // Only a reboot ends this state: the receipt rules out beats of this incarnation.
    if (contradicts_fence_device(index))
        leaf.would_have_changed_it.push_back(fmt::format(
            "a reboot of {}, after which it rejoins{}", name,
            known.receipt == Receipt::power_off ? "; check the fence device first" : ""));
    else if (known.stage == Stage::fenced && heard_incarnation(index) == known.incarnation)
        leaf.would_have_changed_it.push_back(
            fmt::format("a reboot of {}, if a fence device was asked and has not answered", name));
    // The verdict's own explanation already names a beat and a new boot.
    if (known.stage == Stage::held)
        leaf.would_have_changed_it.push_back(
            fmt::format("`inquest release {}`, once you know that no switch is at fault", name));
    if (known.stage == Stage::committed || known.stage == Stage::held)
        leaf.would_have_changed_it.push_back(
            fmt::format("`inquest confirm-off {}`, once you have seen that it is off", name));
    return leaf;
}

}  // namespace inquest
