#include "heartbeat/core/detector/bond_rule.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest {
namespace {

/// A spare leg must have worked for this long, so a leg that comes and goes is never chosen.
constexpr Duration leg_proof_time = std::chrono::seconds(10);
/// After this many changes the rule rests, even if each of them has helped.
constexpr int prompt_changes_max = 3;
constexpr Duration bond_rest_min = std::chrono::minutes(1);
constexpr Duration bond_rest_max = std::chrono::minutes(8);
/// The rule forgets its changes when it has needed none for this long.
constexpr Duration bond_calm_time = std::chrono::minutes(10);
/// Shares of heartbeats: a leg is lossy from the first, until it falls below the second.
constexpr double leg_loss_begins = 0.05;
constexpr double leg_loss_ends = 0.02;
constexpr double spare_loss_max = 0.01;
/// A loss has fallen clearly when it is below this part of what it was.
constexpr double leg_loss_fall = 2.0 / 3;

/// The kernel reports a lost carrier up to a second late, and then changes legs itself. Paths that
/// fail together fall silent up to one interval apart.
Duration leg_fault_time(const Timing& timing) {
    return std::max<Duration>(std::chrono::seconds(1), 2 * timing.beat_interval);
}

/// In this time the peers behind the same dead switch change too, and older heartbeats expire.
Duration leg_trial_time(const Timing& timing) {
    return std::max<Duration>(std::chrono::seconds(5), 2 * timing.path_limit);
}

/// A past outage also shows as loss. That figure falls clearly within 100 heartbeats (LossMeter),
/// and the peers' probes bring it late.
Duration leg_loss_time(const Timing& timing) {
    return 100 * timing.beat_interval + 2 * FullSizeWatch::calm_interval;
}

const BondReading::Leg* leg_named(const BondReading& bond, const std::string& name) {
    const auto found = std::ranges::find(bond.legs, name, &BondReading::Leg::name);
    return found == bond.legs.end() ? nullptr : &*found;
}

/// The nodes of a split network meet on the leg with the first path. No node knows the others'
/// legs, and if each tried its spare, two halves would only swap their switches.
bool is_meeting_leg(const BondReading& bond, const BondReading::Leg& leg) {
    return !leg.paths.empty() && std::ranges::none_of(bond.legs, [&](const auto& other) {
        return !other.paths.empty() && other.paths.front() < leg.paths.front();
    });
}

/// A silent leg path alone is no fault of this bond: the peers' legs may be the broken ones.
BondFault suspicion_of(const BondReading& bond) {
    const BondReading::Leg* const active = leg_named(bond, bond.active);
    if (active == nullptr) return BondFault::none;
    if (bond.ip == Passage::fails && active->beats == Passage::fails) return BondFault::dead_leg;
    if (bond.ip == Passage::works && active->full_size == Passage::fails)
        return BondFault::small_mtu;
    const bool is_apart = bond.split != BondSplit::none && !is_meeting_leg(bond, *active);
    const bool lacks_ip = bond.ip == Passage::fails || is_apart;
    return lacks_ip && active->beats == Passage::works ? BondFault::no_trunk : BondFault::none;
}

/// A peer's firewall looks like a missing trunk, and an overloaded leg like a lossy one.
bool gets_one_attempt(BondFault fault) {
    return fault == BondFault::no_trunk || fault == BondFault::lossy_leg;
}

}  // namespace

std::optional<LegOrder> BondRule::step(const BondReading& bond, const Timing& timing, Instant now) {
    forget_undone_change(bond);
    watch_dead_leg(bond);
    watch_loss(bond, timing, now);
    prove_legs(bond, timing, now);
    diagnose(bond, timing, now);
    if (trial_) return judge_trial(bond, timing, now);
    if (auto order = judge_loss_trial(bond, timing, now)) return order;
    const bool still_loses =
        uncured_ == BondFault::lossy_leg && bond.ip_loss.value_or(1) >= leg_loss_ends;
    // A split raises no suspicion until the kernel has taken the bond back from the meeting leg.
    if (bond.ip == Passage::works && bond.split == BondSplit::none &&
        suspected_ == BondFault::none && !still_loses)
        uncured_ = BondFault::none;
    const bool was_tried = (gets_one_attempt(fault_) && uncured_ == fault_) ||
                           (fault_ == BondFault::lossy_leg && loss_trial_);
    const bool is_curable = fault_ != BondFault::none && !spare_.empty() && !was_tried;
    if (!is_curable || !bond.may_change || bond.is_changing || now < rests_until_)
        return std::nullopt;
    return begin_trial(bond, now);
}

std::string BondRule::complaint() const {
    switch (fault_) {
        case BondFault::dead_leg: return active_ + " carries no traffic";
        case BondFault::small_mtu: return active_ + " loses full-size frames";
        case BondFault::lossy_leg: return active_ + " keeps losing frames";
        case BondFault::no_trunk: return active_ + " works, but IP traffic to another node is lost";
        case BondFault::none: break;
    }
    return {};
}

/// The kernel returns to a `primary` leg at each reset of its hung card. If those changes counted,
/// the rule would soon rest on the dead leg.
void BondRule::forget_undone_change(const BondReading& bond) {
    if (chosen_.empty() || active_ != chosen_ || bond.active == chosen_) return;
    chosen_.clear();
    trial_.reset();
    --changes_;
}

void BondRule::watch_dead_leg(const BondReading& bond) {
    const BondReading::Leg* const dead = leg_named(bond, dead_leg_);
    const bool works_again = dead != nullptr && dead->beats == Passage::works;
    has_dead_leg_returned_ = works_again && dead_leg_ != bond.active;
    if (works_again) dead_leg_.clear();
    if (suspicion_of(bond) == BondFault::dead_leg) dead_leg_ = bond.active;
}

/// Loss on the leg's path alone may lie in the peers' spare legs, so IP must lose too.
void BondRule::watch_loss(const BondReading& bond, const Timing& timing, Instant now) {
    const Duration passed = now - std::exchange(loss_watched_at_, now);
    if (bond.active != active_) loss_ = {};
    const BondReading::Leg* const active = leg_named(bond, bond.active);
    if (active == nullptr || !active->loss || !bond.ip_loss) return;
    const double loss = std::min(*active->loss, *bond.ip_loss);
    const double least = loss_.length >= leg_loss_time(timing)
                             ? leg_loss_ends
                             : std::max(leg_loss_begins, leg_loss_fall * loss_.peak);
    if (loss < least)
        loss_ = {};
    else
        loss_ = {std::max(loss_.peak, loss), loss_.length + std::min(passed, timing.path_limit)};
}

/// A proof outlasts a short stall, because a failing card often causes one.
void BondRule::prove_legs(const BondReading& bond, const Timing& timing, Instant now) {
    std::erase_if(proofs_, [&](const auto& entry) {
        const BondReading::Leg* const leg = leg_named(bond, entry.first);
        return leg == nullptr || !leg->is_up || leg->beats == Passage::fails ||
               now - entry.second.last > leg_trial_time(timing);
    });
    for (const BondReading::Leg& leg : bond.legs) {
        if (leg.is_up && leg.beats == Passage::works)
            proofs_.try_emplace(leg.name, Proof{now, now}).first->second.last = now;
    }
}

bool BondRule::is_proven(const BondReading::Leg& leg, Instant now) const {
    const auto proof = proofs_.find(leg.name);
    return leg.beats == Passage::works && proof != proofs_.end() &&
           now - proof->second.since >= leg_proof_time;
}

/// A leg that carries only small frames is still better than a dead one.
const BondReading::Leg* BondRule::best_spare(const BondReading& bond, Instant now) const {
    const BondReading::Leg* best = nullptr;
    for (const BondReading::Leg& leg : bond.legs) {
        if (leg.name == bond.active || !is_proven(leg, now)) continue;
        const bool may_join = bond.split != BondSplit::none && is_meeting_leg(bond, leg) &&
                              leg.full_size != Passage::fails;
        if (suspected_ == BondFault::no_trunk && !may_join) continue;
        const bool is_sound =
            leg.full_size == Passage::works && leg.loss.value_or(1) < spare_loss_max;
        if (suspected_ == BondFault::lossy_leg && !is_sound) continue;
        if (leg.full_size == Passage::works) return &leg;
        if (best == nullptr && suspected_ != BondFault::small_mtu) best = &leg;
    }
    return best;
}

void BondRule::diagnose(const BondReading& bond, const Timing& timing, Instant now) {
    BondFault seen = suspicion_of(bond);
    if (seen == BondFault::none && loss_.length >= leg_loss_time(timing))
        seen = BondFault::lossy_leg;
    if (seen != suspected_ || bond.active != active_) suspected_since_ = now;
    suspected_ = seen;
    active_ = bond.active;
    const BondReading::Leg* const spare = best_spare(bond, now);
    spare_ = spare == nullptr ? "" : spare->name;
    Duration needed = leg_fault_time(timing);
    // After a repair IP waits for ARP, and the probes of two paths may be three seconds apart.
    if (seen == BondFault::no_trunk)
        needed = bond.split == BondSplit::all_frames && spare != nullptr ? 2 * needed
                                                                         : leg_trial_time(timing);
    const bool is_confirmed =
        now - suspected_since_ >= needed && (spare != nullptr || seen == BondFault::no_trunk);
    fault_ = is_confirmed ? seen : BondFault::none;
}

LegOrder BondRule::begin_trial(const BondReading& bond, Instant now) {
    if (now - rests_until_ >= bond_calm_time) {
        changes_ = 0;
        rest_ = {};
    }
    ++changes_;
    chosen_ = spare_;
    trial_ = Trial{bond.active, spare_, fault_, now};
    return {spare_, complaint()};
}

std::optional<LegOrder> BondRule::judge_trial(const BondReading& bond, const Timing& timing,
                                              Instant now) {
    if (bond.is_changing) trial_->since = now;
    // Peers that come back are heard on a leg first, because IP waits for ARP.
    if (bond.ip == Passage::unknown)
        trial_->since = std::max(trial_->since, now - leg_trial_time(timing) / 2);
    if (now - trial_->since < leg_trial_time(timing)) return std::nullopt;
    const Trial trial = std::move(*trial_);
    trial_.reset();
    const bool is_split = gets_one_attempt(trial.fault) && bond.split != BondSplit::none;
    const bool was_in_vain = bond.active == trial.to && (bond.ip == Passage::fails || is_split);
    const BondReading::Leg* const former = leg_named(bond, trial.from);
    // The bond returns to a dead leg only once. Otherwise the nodes behind one dead switch could
    // try their spares at different times for ever.
    const bool goes_back = was_in_vain && former != nullptr && former->is_up &&
                           !(uncured_ == BondFault::dead_leg && former->beats == Passage::fails);
    uncured_ = goes_back ? trial.fault : BondFault::none;
    rests_until_ = now;
    if ((goes_back && !gets_one_attempt(trial.fault)) || changes_ >= prompt_changes_max) rest(now);
    if (goes_back) return undo(trial);
    if (trial.fault == BondFault::lossy_leg) loss_trial_ = trial;
    return std::nullopt;
}

/// It waits until the peers behind the same lossy switch have changed too, and the figures fall.
std::optional<LegOrder> BondRule::judge_loss_trial(const BondReading& bond, const Timing& timing,
                                                   Instant now) {
    if (loss_trial_ && (bond.active != loss_trial_->to || !bond.may_change)) loss_trial_.reset();
    if (!loss_trial_ || now - loss_trial_->since < 3 * leg_loss_time(timing)) return std::nullopt;
    const Trial trial = std::move(*loss_trial_);
    loss_trial_.reset();
    const BondReading::Leg* const former = leg_named(bond, trial.from);
    if (former == nullptr || !former->is_up || !former->loss ||
        former->full_size == Passage::fails ||
        bond.ip_loss.value_or(0) < std::max(leg_loss_begins, leg_loss_fall * *former->loss))
        return std::nullopt;
    uncured_ = trial.fault;
    return undo(trial);
}

LegOrder BondRule::undo(const Trial& trial) {
    chosen_.clear();
    return {trial.from, "the change to " + trial.to + " did not help"};
}

void BondRule::rest(Instant now) {
    rest_ = std::clamp(2 * rest_, bond_rest_min, bond_rest_max);
    rests_until_ = now + rest_;
}

}  // namespace inquest
