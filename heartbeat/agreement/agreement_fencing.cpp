// Switching condemned members off: what the coordinator begins, and what this node asks its own
// devices when it was chosen for that.
//
// Who asks a device follows from the state alone, so it makes no difference who coordinates by
// then: an order is given when its attempt is applied, and taken back when that stands no more.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace inquest::agreement {
namespace {

/// Who has priority is first; of two that have the same, the one with the lower id.
std::vector<const AgreedMember*> by_priority(const ClusterState& state) {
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

FenceRequest order_for(const AgreedMember& target, std::size_t task, const FenceDevice& device) {
    const FenceAttempt& attempt = *target.condemnation->attempt;
    return {.id = {attempt.index, static_cast<std::uint8_t>(task)},
            .device = device,
            .target = target.id,
            .node = target.name,
            .look_first = target.condemnation->attempts > 1 || target.condemnation->withdrawn};
}

}  // namespace

// ---- What the coordinator begins ----------------------------------------------------------------

/// How long this node has known of a thing, from the first time that it is asked.
Duration Agreement::known_for(std::uint64_t index, FenceMoment moment, Instant now) {
    return now - known_since_.try_emplace({index, moment}, now).first->second;
}

FenceWaits Agreement::waits_for(const Condemnation& condemnation, Instant now) {
    FenceWaits waits{.condemned = known_for(condemnation.index, FenceMoment::begun, now)};
    if (!condemnation.attempt) return waits;
    const FenceAttempt& attempt = *condemnation.attempt;
    waits.begun = known_for(attempt.index, FenceMoment::begun, now);
    const bool may_fence_itself = std::ranges::any_of(state_.members, [&](const auto& member) {
        return member.condemnation && member.condemnation->index == condemnation.index &&
               proves_itself(member);
    });
    const bool is_void = !awaits_device(attempt) && !may_fence_itself;
    if (is_void || has_failed(attempt) || is_complete(attempt))
        waits.ended = known_for(attempt.index, FenceMoment::ended, now);
    return waits;
}

void Agreement::on(const DeviceProbe& probe, Instant, Actions&) {
    if (state_.member(probe.by) == nullptr || state_.member(probe.target) == nullptr ||
        state_.device(probe.device) == nullptr)
        return;
    std::erase_if(probes_, [&](const DeviceProbe& known) {
        return known.by == probe.by && known.target == probe.target && known.device == probe.device;
    });
    probes_.push_back(probe);
}

void Agreement::note_own_boot() {
    if (own_boot_index_) return;
    const AgreedMember* self = state_.member(settings_.ledger.self);
    if (!settings_.boot || (self != nullptr && self->incarnation >= settings_.boot->incarnation))
        own_boot_index_ = state_.index;
}

/// After a power cut of the whole site the condemned node may be booting too. So a node that has
/// just booted leaves older condemnations alone for boot_grace.
bool Agreement::is_in_boot_grace(const Condemnation& condemnation) const {
    const bool is_older = !own_boot_index_ || condemnation.index <= *own_boot_index_;
    return is_older && now_ < after(opened_, state_.timing.boot_grace);
}

/// The target's new boot may be what has restored the quorum. It answers the ledger before its
/// heartbeats are heard, and could not report that boot without a coordinator. Only silence that
/// this coordinator has timed itself rules that out.
bool Agreement::may_be_booting(const AgreedMember& target, Instant now) const {
    const Condemnation& stands = *target.condemnation;
    const bool is_own = ledger_.log().term_at(ledger::Index(stands.index)) == ledger_.term();
    if (is_own && stands.cause == Cause::silence) return false;
    return now < after(coordinator_since_, own_report_time) &&
           ledger_.heard(target.id) > coordinator_since_;
}

/// The entry that would be accepted now, if there is any.
std::optional<ClusterEntry> Agreement::next_of_fence(const AgreedMember& target,
                                                     const Proposals& proposals,
                                                     const FenceWaits& waits, Instant now) const {
    const Condemnation& condemnation = *target.condemnation;
    ClusterEntry entry{.asked_by = settings_.ledger.self, .wall_seconds = wall_seconds(now)};
    // A frozen member sends heartbeats, but never learns of its order. It comes last, whatever its
    // probes have said.
    const auto gets_orders = [this](MemberId member) { return answers(member); };
    FenceExecutors hands;
    for (const bool is_first : {true, false}) {
        for (const MemberId member : proposals.fit) {
            if (gets_orders(member) == is_first) hands.push_back(member);
        }
    }
    std::vector<DeviceProbe> probes = probes_;
    for (DeviceProbe& probe : probes) probe.ready = probe.ready && gets_orders(probe.by);
    const FenceContext means{hands, probes, level_off(target, now)};
    auto begun =
        is_in_boot_grace(condemnation) ? std::nullopt : next_fence(state_, target, means, waits);
    if (begun) {
        begun->wall_seconds = entry.wall_seconds;
        begun->last_fence_age = last_fence_age(condemnation.index, now);
        entry.body = std::move(*begun);
    } else if (condemnation.hold == Hold::storm) {
        entry.body = HoldLifted{target.id, condemnation.index, HoldLifted::Because::storm_over,
                                entry.wall_seconds, last_fence_age(condemnation.index, now)};
    } else {
        return std::nullopt;
    }
    if (check(state_, entry) != EntryRefusal::none) return std::nullopt;
    return entry;
}

/// Does a person want this one off, and is there a device to begin with at once? Then no beat ends
/// its condemnation. Once every level has failed, or none can be asked, the wish has come to
/// nothing, and a node that is heard is acquitted like any other.
bool Agreement::has_a_wish_to_fulfil(MemberId member, const Proposals& proposals, Instant now) {
    const AgreedMember* target = state_.member(member);
    const bool is_wished = target != nullptr && target->condemnation &&
                           !target->condemnation->requested_by.empty() &&
                           target->condemnation->receipt == Receipt::none;
    if (!is_wished) return false;
    return next_of_fence(*target, proposals, waits_for(*target->condemnation, now), now)
        .has_value();
}

/// Not while anything is on its way: it may be the acquittal, or the last answer.
void Agreement::fence(const Proposals& proposals, Instant now, Actions& out) {
    std::set<std::uint64_t> current;
    for (const AgreedMember* target : by_priority(state_)) {
        const Condemnation& condemnation = *target->condemnation;
        current.insert(condemnation.index);
        if (condemnation.attempt) current.insert(condemnation.attempt->index);
        if (condemnation.abandoned) current.insert(condemnation.abandoned->index);
        const FenceWaits waits = waits_for(condemnation, now);
        const auto hold = holds_.review(hold_context(proposals, now), *target);
        if (ledger_.committed() != ledger_.log().last()) continue;
        if (hold) {
            propose({.asked_by = settings_.ledger.self,
                     .wall_seconds = wall_seconds(now),
                     .body = *hold},
                    now, out);
            continue;
        }
        const auto entry = next_of_fence(*target, proposals, waits, now);
        if (!entry) continue;
        if (condemnation.requested_by.empty() && may_be_booting(*target, now)) continue;
        if (condemnation.requested_by.empty() &&
            waits_for_acquittal(target->id, proposals, waits, now))
            continue;
        if (propose(*entry, now, out) == Holdup::none)
            own_attempt_ = {ledger_.log().last(), ledger_.term(), now};
    }
    std::erase_if(known_since_,
                  [&](const auto& known) { return !current.contains(known.first.first); });
}

/// Starts a stopwatch for each open order of a member, and returns one that must be over.
std::optional<OrderEnded> Agreement::expired_order(Instant now) {
    std::map<std::uint64_t, Instant> timed;
    std::optional<OrderEnded> expired;
    const auto time = [&](MemberId member, const OpenOrder& order) {
        const Instant since = order_since_.try_emplace(order.index, now).first->second;
        timed[order.index] = since;
        if (now - since >= order_lifetime(order))
            expired = OrderEnded{member, order.index, now - since};
    };
    for (const AgreedMember& member : state_.members) {
        for (const OpenUnfencing& open : member.unfencings) time(member.id, open.order);
        if (member.open_off) time(member.id, *member.open_off);
    }
    order_since_ = std::move(timed);
    return expired;
}

// ---- What this node asks of its devices ---------------------------------------------------------

/// A commit of the leader's own term includes all earlier ones.
bool Agreement::has_applied_own_term() const {
    return ledger_.log().term_at(ledger::Index(state_.index)) == ledger_.term();
}

/// An entry that was made at that instant has been committed and applied.
void Agreement::confirm(Instant asked_at) {
    confirmed_at_ = std::max(confirmed_at_.value_or(asked_at), asked_at);
    has_new_orders_ = has_new_orders_ || needs_order();
}

bool Agreement::is_current(Instant now) const {
    return part_ == Part::taken && confirmed_at_ && now - *confirmed_at_ <= confirmation_lasts;
}

bool Agreement::needs_order() const {
    const auto wanted = wanted_orders();
    return std::any_of(wanted.begin(), wanted.end(),
                       [&](const auto& order) { return !orders_.contains(order.first); });
}

bool Agreement::needs_barrier() const {
    return state_.level >= 3 && part_ == Part::taken && !is_current(now_) && needs_order();
}

std::map<FenceRequestId, FenceRequest> Agreement::wanted_orders() const {
    std::map<FenceRequestId, FenceRequest> wanted;
    for (const AgreedMember& target : state_.members) {
        if (!target.condemnation || !target.condemnation->attempt) continue;
        if (target.condemnation->receipt != Receipt::none) continue;
        if (is_in_boot_grace(*target.condemnation)) continue;
        const auto& tasks = target.condemnation->attempt->tasks;
        for (std::size_t task = 0; task < tasks.size(); ++task) {
            const FenceDevice* device = state_.device(tasks[task].part.device);
            const bool ours = tasks[task].by == settings_.ledger.self &&
                              tasks[task].result == FenceStatus::awaited;
            if (!ours || device == nullptr) continue;
            FenceRequest order = order_for(target, task, *device);
            wanted.emplace(order.id, std::move(order));
        }
    }
    return wanted;
}

/// A node that was away may have an order in its state whose target is long well again. Below level
/// 3 there is no barrier, and the leader's last message must do as the confirmation.
void Agreement::order_devices(Actions& out) {
    const bool follows_leader =
        (std::exchange(has_new_orders_, false) || coordinates()) && has_applied_own_term();
    if (state_.level < 3 && coordinates() && follows_leader) confirmed_at_ = now_;
    std::map<FenceRequestId, FenceRequest> wanted = wanted_orders();
    std::erase_if(orders_, [&](const auto& given) {
        const bool gone = !wanted.contains(given.first);
        if (gone) out.emplace_back(DropFence{given.first});
        return gone;
    });
    if (part_ != Part::taken || coordinator() == nobody) return;
    if (state_.level < 3 ? !follows_leader : !is_current(now_)) return;
    // An attempt from before this daemon's start may have outlasted a power cut of the site, and
    // the target's new boot may be what has restored the quorum. That boot gets time to report.
    const auto waits_for_boot_report = [this](const FenceRequest& order) {
        const bool is_old =
            !own_boot_index_ || order.id.attempt <= std::max(*own_boot_index_, restored_last_);
        return is_old && state_.member(order.target)->condemnation->requested_by.empty() &&
               now_ < after(coordinator_since_, own_report_time);
    };
    for (auto& [id, order] : wanted) {
        if (waits_for_boot_report(order)) continue;
        if (!orders_.try_emplace(id).second) continue;
        // Another run of this daemon may have asked already.
        if (id.attempt <= restored_last_) order.look_first = true;
        out.emplace_back(std::move(order));
    }
}

void Agreement::on(const FenceResult& reply, Instant, Actions&) {
    const auto given = orders_.find(reply.id);
    if (given != orders_.end() && reply.result != FenceStatus::awaited) given->second = reply;
}

std::optional<FenceResultRecorded> Agreement::owed_answer() const {
    for (const AgreedMember& target : state_.members) {
        if (!target.condemnation || !target.condemnation->attempt) continue;
        for (const auto& [id, reply] : orders_) {
            if (!reply || id.attempt != target.condemnation->attempt->index) continue;
            return FenceResultRecorded{.member = target.id,
                                       .condemnation = target.condemnation->index,
                                       .attempt = id.attempt,
                                       .task = id.task,
                                       .by = settings_.ledger.self,
                                       .result = reply->result,
                                       .why = reply->why};
        }
    }
    return std::nullopt;
}

}  // namespace inquest::agreement
