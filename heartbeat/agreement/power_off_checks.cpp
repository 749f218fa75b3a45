#include "heartbeat/agreement/power_off_checks.hpp"

#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>
#include <utility>

namespace inquest::agreement {
namespace {

/// A device counts again when the members that fell silent at its order are heard.
std::optional<ContradictionEnded> ended_doubt(const Replica& replica, const AgreedMember& member) {
    const auto is_heard = [&](MemberId id) {
        return ledger::contains(replica.reachability.heard_by_any, id);
    };
    for (const Contradiction& known : member.contradictions) {
        if (known.evidence == Contradiction::Evidence::other_silent && !known.silenced.empty() &&
            std::ranges::all_of(known.silenced, is_heard))
            return ContradictionEnded{member.id, known.device, known.index};
    }
    return std::nullopt;
}

}  // namespace

std::optional<PowerOffChecked> PowerOffChecks::due(const Replica& replica,
                                                   const AgreedMember& member, Clocks& clocks) {
    const Condemnation& current = *member.condemnation;
    const auto& heard = replica.reachability.heard_by_any;
    const Instant now = replica.now;
    if (std::exchange(clocks.power_index, current.power_index) != current.power_index)
        clocks.since = now;
    if (ledger::contains(heard, member.id)) clocks.silent_since = now;
    // Another incarnation is heard. A new kernel ends the condemnation; the old one is not off.
    if (!ledger::contains(heard, member.id) &&
        ledger::contains(replica.reachability.heard, member.id))
        clocks.since = now;
    const Instant checked_at = after(clocks.since, power_check_wait(replica.state.timing));
    if (!current.watches.empty() && now < checked_at) next_ = std::min(next_, checked_at);
    // A member that has only stalled is heard again in a moment, and then voids nothing.
    const auto misses_one = [&](const PowerWatch& watch) {
        return !std::ranges::all_of(watch.heard,
                                    [&](MemberId id) { return ledger::contains(heard, id); });
    };
    if (now - clocks.since < settling_time(replica.state.timing) &&
        std::ranges::any_of(current.watches, misses_one))
        return std::nullopt;
    const Duration silence = now - clocks.silent_since;
    if (!is_power_check_due(replica.state, current, now - clocks.since, silence))
        return std::nullopt;
    return PowerOffChecked{member.id, current.power_index, silence, {heard.begin(), heard.end()}};
}

void PowerOffChecks::poll(Step& step) {
    const Replica& replica = step.replica();
    const Instant now = step.now();
    const Duration gap = now - std::exchange(polled_, now);
    const bool stood_still =
        gap > replica.state.timing.path_limit + 2 * replica.settings.poll_interval();
    next_ = never;
    if (!replica.coordinates() || !replica.has_applied_own_term()) return clocks_.clear();
    if (replica.state.level < 5) return;
    const bool has_verdicts = !replica.reachability.heard_by_any.empty();
    std::map<std::uint64_t, Clocks> running;
    std::vector<ClusterEntry::Body> entries;
    for (const AgreedMember& member : replica.state.members) {
        if (auto ended = ended_doubt(replica, member)) entries.emplace_back(std::move(*ended));
        if (!member.condemnation) continue;
        const Condemnation& current = *member.condemnation;
        const Duration earlier = current.cause == Cause::power_off ? current.silence : Duration{};
        const auto known = clocks_.find(current.index);
        Clocks& clocks = running[current.index] =
            known != clocks_.end() ? known->second : Clocks{0, now, now - earlier};
        if (stood_still) clocks.since = now;
        if (!has_verdicts) {
            clocks.since = std::min(after(clocks.since, gap), now);
            continue;
        }
        if (auto checked = due(replica, member, clocks)) entries.emplace_back(std::move(*checked));
    }
    clocks_ = std::move(running);
    for (ClusterEntry::Body& body : entries) {
        if (replica.is_all_committed()) step.propose_if_valid(replica.own_entry(std::move(body)));
    }
}

}  // namespace inquest::agreement
