#include "heartbeat/agreement/fence_attempts.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>
#include <set>

namespace inquest::agreement {
namespace {

/// The highest priority first, and then the lowest id.
std::vector<const AgreedMember*> condemned_by_priority(const ClusterState& state) {
    std::vector<const AgreedMember*> all;
    for (const AgreedMember& member : state.members) {
        if (member.condemnation) all.push_back(&member);
    }
    std::sort(all.begin(), all.end(), [](const AgreedMember* a, const AgreedMember* b) {
        if (a->fence.priority != b->fence.priority) return a->fence.priority > b->fence.priority;
        return a->id < b->id;
    });
    return all;
}

bool is_known(const ClusterState& state, const DeviceProbe& probe) {
    return state.member(probe.by) != nullptr && state.member(probe.target) != nullptr &&
           state.device(probe.device) != nullptr;
}

/// A fence level that reports the node off, and can free its VMs. If the node does not enforce its
/// lease, only a power-off does that.
std::optional<std::size_t> usable_level_off(const FenceAttempts::Context& context,
                                            const AgreedMember& member) {
    const Replica& replica = context.step.replica();
    const auto off = context.power.fence_level_reporting_off(replica, member);
    if (!off || member.enforcement == Enforcement::on) return off;
    const FenceTopology alone{.levels = {member.fence.levels[*off]}};
    return is_confirmed_by_power(replica.state, alone) ? off : std::nullopt;
}

bool is_heard(const Proposals& proposals, MemberId member) {
    return std::any_of(proposals.acquit.begin(), proposals.acquit.end(),
                       [&](const AcquitProposal& one) { return one.member == member; });
}

/// True if the device's last probe failed on this node, and succeeded on another.
bool answers_only_others(const std::vector<DeviceProbe>& probes, MemberId self, MemberId target,
                         const std::string& device) {
    bool fails_here = false;
    bool works_elsewhere = false;
    for (const DeviceProbe& probe : probes) {
        if (probe.target != target || probe.device != device) continue;
        fails_here = fails_here || (probe.by == self && !probe.ready);
        works_elsewhere = works_elsewhere || (probe.by != self && probe.ready);
    }
    return fails_here && works_elsewhere;
}

/// A panic leaves no time to ask a device, and shows the same. The "on" of a host that may be
/// booting says nothing of the time when it fell silent.
bool was_found_on(const FenceAttempts::Context& context, const AgreedMember& target,
                  const FenceBegun& begun) {
    const Replica& replica = context.step.replica();
    const ClusterState& state = replica.state;
    if (begun.number > 1 || begun.reported_off) return false;
    const Cause cause = target.condemnation->cause;
    if (cause == Cause::panic) return true;
    if (context.power.booting().may_be_booting(replica, target.id)) return false;
    if (cause == Cause::no_lease)
        return ledger::contains(replica.reachability.heard_by_any, target.id);
    return cause == Cause::silence &&
           std::ranges::any_of(target.fence.levels, [&](const FenceLevel& level) {
               return context.power.has_found_on(state, target, level);
           });
}

/// Empties the fence levels that switch power, so that none begins and all keep their numbers.
AgreedMember without_power_levels(const ClusterState& state, AgreedMember member) {
    for (FenceLevel& level : member.fence.levels) {
        if (!power_devices(state, level).empty()) level.clear();
    }
    return member;
}

/// A node without current verdicts still knows whose heartbeats reach it.
std::vector<MemberId> heard_members(const Reachability& reachability) {
    const auto& heard =
        reachability.heard_by_any.empty() ? reachability.heard : reachability.heard_by_any;
    return {heard.begin(), heard.end()};
}

Holds::Context hold_context(const FenceAttempts::Context& context) {
    const Replica& replica = context.step.replica();
    return {.state = replica.state,
            .proposals = context.proposals,
            .is_off =
                [&replica, &power = context.power](const AgreedMember& member) {
                    return power.fence_level_reporting_off(replica, member).has_value();
                },
            .now = replica.now,
            .wall_seconds = replica.wall_seconds()};
}

/// The target could not report a new boot without a coordinator. That boot answers the ledger or
/// sends heartbeats, and either may arrive first. Only silence that this coordinator has timed
/// itself rules such a boot out.
bool may_be_booting(const FenceAttempts::Context& context, const AgreedMember& target) {
    const Replica& replica = context.step.replica();
    const Condemnation& condemnation = *target.condemnation;
    const bool is_own =
        replica.raft.log().term_at(ledger::Index(condemnation.index)) == replica.raft.term();
    if (is_own && condemnation.cause == Cause::silence) return false;
    if (replica.now >= after(replica.coordinator_since, self_report_grace)) return false;
    return replica.raft.heard(target.id) > replica.coordinator_since ||
           ledger::contains(context.proposals.fence_executors, target.id);
}

/// A node that falls silent during another node's power-off voids it. So the power-off of a heard
/// node waits for the check of the first, unless that device is overdue.
bool would_void_another(const ClusterState& state, const ClusterEntry& entry,
                        const std::function<Duration(const FenceAttempt&)>& age) {
    const auto* begun = std::get_if<FenceBegun>(&entry.body);
    if (begun == nullptr || std::ranges::count(begun->heard, begun->member) == 0 ||
        power_devices(state, state.member(begun->member)->fence.levels[begun->fence_level]).empty())
        return false;
    return std::ranges::any_of(state.members, [&](const AgreedMember& other) {
        if (!other.condemnation || !needs_power_checks(*other.condemnation)) return false;
        return std::ranges::any_of(other.condemnation->watches, [&](const PowerWatch& watch) {
            const FenceDevice* device = state.device(watch.device);
            return device != nullptr && std::ranges::count(watch.heard, begun->member) > 0 &&
                   age(*other.condemnation->attempt) < fence_silence_limit +
                                                           configured_waits(*device) +
                                                           settling_time(state.timing);
        });
    });
}

}  // namespace

void FenceAttempts::take(const ClusterState& state, const DeviceProbe& probe) {
    if (!is_known(state, probe)) return;
    std::erase_if(probes_, [&](const DeviceProbe& known) {
        return known.by == probe.by && known.target == probe.target && known.device == probe.device;
    });
    probes_.push_back(probe);
}

void FenceAttempts::forget_removed(const ClusterState& state) {
    std::erase_if(probes_, [&](const DeviceProbe& probe) { return !is_known(state, probe); });
}

Duration FenceAttempts::elapsed(std::uint64_t index, Since since, Instant now) {
    return now - stopwatches_.try_emplace({index, since}, now).first->second;
}

Duration FenceAttempts::known_for(std::uint64_t index, Instant now) {
    return elapsed(index, Since::begun, now);
}

FenceWaits FenceAttempts::waits_of(const AgreedMember& target, Instant now) {
    const Condemnation& condemnation = *target.condemnation;
    FenceWaits waits{.condemned = known_for(condemnation.index, now)};
    if (!condemnation.attempt) return waits;
    waits.begun = known_for(condemnation.attempt->index, now);
    for (std::size_t position = 0; position < condemnation.earlier.size(); ++position)
        waits.earlier_begun[position] = known_for(condemnation.earlier[position].index, now);
    const FenceAttempt& furthest = furthest_attempt(condemnation);
    if (is_spent(furthest, target)) waits.ended = elapsed(furthest.index, Since::ended, now);
    return waits;
}

Hold FenceAttempts::first_hold(const Context& context, const AgreedMember& member) const {
    if (usable_level_off(context, member)) return Hold::none;
    return holds_.hold_for(hold_context(context), member);
}

/// The attempt, or the end of a hold, that the rules accept now.
std::optional<ClusterEntry> FenceAttempts::next_entry(const Context& context,
                                                      const AgreedMember& target,
                                                      const FenceWaits& waits) const {
    const Replica& replica = context.step.replica();
    const Condemnation& condemnation = *target.condemnation;
    // A member with a full or hung state disk, or too old a version, still sends heartbeats but
    // never learns of its order. So it comes last, whatever its probes have reported.
    const auto is_responsive = [&](MemberId member) { return replica.is_responsive(member); };
    FenceExecutors executors;
    for (const bool is_first : {true, false}) {
        for (const MemberId member : context.proposals.fence_executors) {
            if (is_responsive(member) == is_first) executors.push_back(member);
        }
    }
    std::vector<DeviceProbe> probes = probes_;
    for (DeviceProbe& probe : probes) probe.ready = probe.ready && is_responsive(probe.by);
    // An order cancels the query that runs on its device, so only earlier silence counts.
    std::vector<std::string> silent =
        context.power.silent_devices(target, replica.now - waits.condemned);
    std::erase_if(silent, [&](const std::string& device) {
        return answers_only_others(probes, replica.self(), target.id, device);
    });
    const FenceContext planning{
        .executors = executors,
        .probes = probes,
        .fence_level_reporting_off = usable_level_off(context, target),
        .silent_devices = silent,
        .is_target_heard = is_heard(context.proposals, target.id),
        .is_hold_due = !condemnation.hold_lifted &&
                       holds_.hold_for(hold_context(context), target) != Hold::none};
    const bool is_spared =
        !planning.fence_level_reporting_off && context.power.booting().spares(replica, target);
    const AgreedMember planned = is_spared ? without_power_levels(replica.state, target) : target;
    auto begun = context.orders.is_in_boot_grace(replica, condemnation)
                     ? std::nullopt
                     : next_fence(replica.state, planned, planning, waits);
    const auto age = holds_.last_fence_age(replica.state, condemnation.index, replica.now);
    std::optional<ClusterEntry> entry;
    if (begun) {
        begun->wall_seconds = replica.wall_seconds();
        begun->last_fence_age = age;
        begun->was_found_on = was_found_on(context, target, *begun);
        if (replica.state.level >= 5) begun->heard = heard_members(replica.reachability);
        entry = replica.own_entry(std::move(*begun));
    } else if (condemnation.hold == Hold::storm) {
        entry = replica.own_entry(HoldLifted{target.id, condemnation.index,
                                             HoldLifted::Reason::storm_over, replica.wall_seconds(),
                                             age});
    }
    if (entry && check(replica.state, *entry) != EntryRefusal::none) entry.reset();
    return entry;
}

bool FenceAttempts::has_manual_fence_due(const Context& context, MemberId member) {
    const AgreedMember* target = context.step.state().member(member);
    const bool is_manual = target != nullptr && target->condemnation &&
                           !target->condemnation->requested_by.empty() &&
                           target->condemnation->receipt == Receipt::none;
    if (!is_manual) return false;
    return next_entry(context, *target, waits_of(*target, context.step.now())).has_value();
}

/// Proposes nothing while an entry is uncommitted: it may be the acquittal, or the last result.
void FenceAttempts::advance(const Context& context, const AwaitsAcquittal& awaits_acquittal) {
    Step& step = context.step;
    const Replica& replica = step.replica();
    std::set<std::uint64_t> timed;
    for (const AgreedMember* target : condemned_by_priority(replica.state)) {
        const Condemnation& condemnation = *target->condemnation;
        timed.insert(condemnation.index);
        // A device's silence does not count while no member may give it the order.
        const bool is_suspended = condemnation.receipt == Receipt::operator_confirmed ||
                                  context.orders.is_in_boot_grace(replica, condemnation);
        for (const FenceAttempt* attempt : attempts_of(condemnation)) {
            timed.insert(attempt->index);
            if (is_suspended) stopwatches_.erase({attempt->index, Since::begun});
            // It fails when its receipt proves false.
            if (condemnation.receipt == Receipt::power_off)
                stopwatches_.erase({attempt->index, Since::ended});
        }
        if (condemnation.abandoned) timed.insert(condemnation.abandoned->index);
        const FenceWaits waits = waits_of(*target, step.now());
        const auto hold = holds_.review(hold_context(context), *target);
        if (!replica.is_all_committed()) continue;
        if (hold) {
            step.propose(replica.own_entry(*hold));
            continue;
        }
        const auto entry = next_entry(context, *target, waits);
        if (!entry) continue;
        const bool is_automatic =
            condemnation.requested_by.empty() || condemnation.cause == Cause::lost_storage;
        const auto age = [&](const FenceAttempt& one) { return known_for(one.index, step.now()); };
        if (would_void_another(replica.state, *entry, age)) continue;
        if (is_automatic && may_be_booting(context, *target)) continue;
        if (is_automatic && awaits_acquittal(target->id, waits)) continue;
        if (step.propose(*entry) == Blocker::none) context.orders.on_attempt_proposed(replica);
    }
    std::erase_if(stopwatches_, [&](const auto& one) { return !timed.contains(one.first.first); });
}

std::optional<OrderEnded> FenceAttempts::expired_order(const Replica& replica) {
    const Instant now = replica.now;
    std::map<std::uint64_t, Instant> timed;
    std::optional<OrderEnded> expired;
    const auto time = [&](MemberId member, const OpenOrder& order) {
        const Instant since = order_stopwatches_.try_emplace(order.index, now).first->second;
        timed[order.index] = since;
        if (now - since >= order_lifetime(order))
            expired = OrderEnded{member, order.index, now - since};
    };
    for (const AgreedMember& member : replica.state.members) {
        for (const OpenUnfencing& open : member.unfencings) time(member.id, open.order);
        if (member.pending_fence) time(member.id, *member.pending_fence);
        if (!member.condemnation) continue;
        if (const auto abandoned = abandoned_after_receipt(*member.condemnation))
            time(member.id, *abandoned);
        for (const FenceAttempt* attempt : attempts_of(*member.condemnation)) {
            if (const auto open =
                    order_after_receipt(replica.state, *member.condemnation, *attempt))
                time(member.id, *open);
        }
    }
    order_stopwatches_ = std::move(timed);
    return expired;
}

}  // namespace inquest::agreement
