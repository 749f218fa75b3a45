#include "heartbeat/agreement/holds.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

/// A review that is older was made in an earlier term as coordinator.
constexpr Duration review_lasts = std::chrono::seconds(3);
/// Longer than any fence.window.
constexpr std::int64_t head_start_seconds_max = std::int64_t{366} * 24 * 3600;
/// Spans several comparisons with the coordinator's clock.
constexpr Duration dating_takes = std::chrono::seconds(3);

/// A node without VMs that went missing alone stays condemned without a receipt, perhaps for weeks,
/// and must not hold every later failover. In a cluster without fence devices a hold only informs.
bool is_unexplained(const ClusterState& state, const AgreedMember& condemned) {
    const Condemnation& stands = *condemned.condemnation;
    if (stands.cause == Cause::lost_storage) return false;
    // A cut that has freed all its VMs counts, also while a better proof is sought.
    if (!stands.fenced_storages.empty() && !owns_any(state, condemned.id)) return false;
    const bool went_alone = stands.hold == Hold::none || stands.hold == Hold::storm;
    const bool is_exempt_from_fencing =
        went_alone && !state.devices.empty() && !is_receipt_needed(state, condemned);
    return !is_fenced_or_manual(stands) && !is_exempt_from_fencing;
}

/// Does that member's absence suggest a common cause?
bool is_missing(const Holds::Context& context, const AgreedMember& other) {
    const Proposals& proposals = context.proposals;
    if (other.maintenance == Maintenance::on || ledger::contains(proposals.left, other.id))
        return false;
    if (context.is_off(other)) return false;
    if (other.condemnation) return is_unexplained(context.state, other);
    const auto is_it = [&](const CondemnProposal& proposal) { return proposal.member == other.id; };
    return ledger::contains(proposals.lost, other.id) ||
           (std::any_of(proposals.condemn_if_owner.begin(), proposals.condemn_if_owner.end(),
                        is_it) &&
            owns_any(context.state, other.id));
}

std::vector<MemberId> missing_with(const Holds::Context& context, const AgreedMember& member) {
    std::vector<MemberId> missing;
    for (const AgreedMember& other : context.state.members) {
        if (other.id != member.id && is_missing(context, other)) missing.push_back(other.id);
    }
    return missing;
}

/// An attempt that passed the rate limit only because the node was off has not brought the proof.
/// Other levels may reach a machine that runs.
bool needs_other_levels(const ClusterState& state, const Condemnation& stands) {
    const auto all = attempts_of(stands);
    return !is_counted(state, stands) &&
           std::any_of(all.begin(), all.end(), [](const auto* one) { return has_failed(*one); });
}

}  // namespace

bool is_fenced_or_manual(const Condemnation& condemnation) {
    return condemnation.receipt != Receipt::none || !condemnation.requested_by.empty();
}

void Holds::update_from(const ClusterState& state, Instant now) {
    std::map<std::uint64_t, Stopwatch> timed;
    for (const RecentFence& recent : state.fences)
        timed[recent.condemnation] =
            fences_.try_emplace(recent.condemnation, Stopwatch{now}).first->second;
    fences_ = std::move(timed);
}

/// The time of day is read only in a fence's first seconds, so a later step of the clock changes no
/// age. The youngest reading counts, because a clock may have stepped since its last comparison.
void Holds::date_fences(const ClusterState& state, Instant now, std::int64_t wall_seconds) {
    for (const RecentFence& recent : state.fences) {
        Stopwatch& watch = fences_.at(recent.condemnation);
        if (!watch.dated) watch.dated = now;
        if (now - *watch.dated > dating_takes) continue;
        // Both times are whole seconds, so the difference may be one too long.
        const std::int64_t begun =
            std::clamp(recent.wall_seconds, wall_seconds - head_start_seconds_max, wall_seconds);
        const Duration age = std::chrono::seconds(wall_seconds - begun - 1);
        const Duration read = std::max(age - (now - watch.started), Duration::zero());
        watch.head_start = std::min(watch.head_start.value_or(read), read);
    }
}

std::optional<Duration> Holds::last_fence_age(const ClusterState& state, std::uint64_t condemnation,
                                              Instant now) const {
    const RecentFence* limiting = limiting_fence(state, condemnation);
    if (limiting == nullptr) return std::nullopt;
    const Stopwatch& watch = fences_.at(limiting->condemnation);
    return now - watch.started + watch.head_start.value_or(Duration::zero());
}

Hold Holds::hold_for(const Context& context, const AgreedMember& member) const {
    const ClusterState& state = context.state;
    const bool is_idle =

        !(member.condemnation ? is_receipt_needed(state, member) : owns_any(state, member.id));
    if (is_idle && context.is_off(member)) return Hold::none;
    const std::vector<MemberId> missing = missing_with(context, member);
    if (missing.size() >= state.storm.limit) return Hold::too_many;
    const auto shares_fate = [&](MemberId other) {
        return !member.fence.fate.empty() && state.member(other)->fence.fate == member.fence.fate;
    };
    if (std::any_of(missing.begin(), missing.end(), shares_fate)) return Hold::same_fate;
    // No device will run for it, so it need not wait for the end of the window.
    if (is_idle) return Hold::none;
    const std::uint64_t own = member.condemnation ? member.condemnation->index : 0;
    const auto age = last_fence_age(state, own, context.now);
    return is_storm_active(state, own, context.wall_seconds, age) ? Hold::storm : Hold::none;
}

std::optional<HoldSet> Holds::review(const Context& context, const AgreedMember& member) {
    const ClusterState& state = context.state;
    const Condemnation& stands = *member.condemnation;
    std::erase_if(reviews_,
                  [&](const auto& one) { return context.now - one.second.at > review_lasts; });
    if (is_fenced_or_manual(stands) || stands.hold_lifted) return std::nullopt;
    if (stands.hold == Hold::none && !needs_other_levels(state, stands)) return std::nullopt;

    // The network that has let another node through may be about to let this one through too. A new
    // coordinator cannot tell whether that has just happened.
    const auto [known, is_first] = reviews_.try_emplace(stands.index);
    Review& review = known->second;
    std::vector<MemberId> missing = missing_with(context, member);
    const bool is_one_back =
        std::any_of(review.missing.begin(), review.missing.end(), [&](MemberId other) {
            return std::count(missing.begin(), missing.end(), other) == 0 &&
                   ledger::contains(context.proposals.fence_executors, other);
        });
    if (is_first || is_one_back) review.held_until = after(context.now, state.timing.condemn_after);
    review.at = context.now;
    review.missing = std::move(missing);

    const Hold due = hold_for(context, member);
    const auto has_common_cause = [](Hold hold) {
        return hold == Hold::too_many || hold == Hold::same_fate;
    };
    if (due == stands.hold) return std::nullopt;
    // HoldLifted ends a storm's hold, and a node that comes later does not prolong it.
    if (stands.hold == Hold::storm) return std::nullopt;
    if (has_common_cause(stands.hold) && (has_common_cause(due) || context.now < review.held_until))
        return std::nullopt;
    return HoldSet{member.id, stands.index, due};
}

}  // namespace inquest::agreement
