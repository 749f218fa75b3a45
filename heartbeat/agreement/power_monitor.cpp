#include "heartbeat/agreement/power_monitor.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

bool is_in_use(const ClusterState& state) { return state.armed == Armed::yes; }

/// Does a VM or a hold wait for what becomes of this member?
bool is_awaited(const ClusterState& state, const AgreedMember& member,
                const Reachability& reachability) {
    if (!ledger::contains(reachability.missed, member.id) || is_exempt_from_fencing(state, member))
        return false;
    // An attempt that the fence rate limit has let pass needs no witness any more.
    if (member.condemnation && is_counted(state, *member.condemnation)) return false;
    const auto& stands = member.condemnation;
    const bool may_be_held = stands ? stands->hold != Hold::none && stands->receipt == Receipt::none
                                    : reachability.missed.size() > 1;
    return owns_any(state, member.id) || may_be_held;
}

}  // namespace

bool PowerMonitor::reported_on(const Notes& notes, const AgreedMember& member) {
    if (contradiction_of(member, notes.device.name) != nullptr) return false;
    return notes.answered_on.value_or(has_reported_on(member, notes.device.name));
}

/// Another boot, or another definition of the device, voids its earlier answers.
PowerMonitor::Notes& PowerMonitor::notes_of(const AgreedMember& member, const FenceDevice& device) {
    Notes& notes = notes_[{member.id, device.name}];
    if (notes.incarnation != member.incarnation || notes.device != device)
        notes = {.device = device, .incarnation = member.incarnation};
    if (contradiction_of(member, device.name) != nullptr) notes = {device, member.incarnation};
    if (notes.answered_on == has_reported_on(member, device.name)) notes.answered_on.reset();
    if (!notes.answered_on) notes.report_due.reset();
    return notes;
}

/// Every member asks until the device has said "on". About a missed node the first member asks at
/// once. Each further one stands in a second later, unless it has a report by then.
Instant PowerMonitor::next_question(const Notes& notes, const AgreedMember& target,
                                    const Reachability& reachability) const {
    if (notes.awaited || !may_run_device(notes.device, self_)) return never;
    if (contradiction_of(target, notes.device.name) != nullptr) return never;
    const auto paced = [&](Duration pause) {
        return notes.asked ? after(*notes.asked, pause) : Instant{};
    };
    if (!reported_on(notes, target))
        return ledger::contains(reachability.heard, target.id) ? paced(notes.retry_pause) : never;
    if (!notes.missed_since) return never;
    const auto rank = std::count_if(
        reachability.heard.begin(), reachability.heard.end(),
        [&](MemberId other) { return other < self_ && may_run_device(notes.device, other); });
    if (rank == 0) return paced(target.condemnation ? asked_seldom : asked_every);
    const Instant reported =
        notes.reported_off ? after(*notes.reported_off, 2 * asked_seldom) : Instant{};
    return std::max(
        {after(*notes.missed_since, rank * asked_every), paced(rank * asked_seldom), reported});
}

std::vector<PowerQuery> PowerMonitor::due(const ClusterState& state,
                                          const Reachability& reachability, Instant now) {
    std::erase_if(notes_, [&](const auto& noted) {
        return state.member(noted.first.first) == nullptr ||
               state.device(noted.first.second) == nullptr;
    });
    next_ = never;
    std::vector<PowerQuery> queries;
    if (!is_in_use(state)) return queries;
    // A missed node without VMs is asked about too, since it could hold the fencing of another.
    const bool is_any_awaited = std::any_of(
        state.members.begin(), state.members.end(),
        [&](const AgreedMember& member) { return is_awaited(state, member, reachability); });
    const auto consider = [&](const AgreedMember& member, const FenceDevice& device) {
        Notes& notes = notes_of(member, device);
        const bool is_proven = member.condemnation && member.condemnation->receipt != Receipt::none;
        if (ledger::contains(reachability.heard, member.id)) {
            notes.reported_off.reset();
            notes.first_asked.reset();
            notes.has_answered = false;
            notes.is_on_while_missed = false;
        }
        if (is_any_awaited && !is_proven && !is_exempt_from_fencing(state, member) &&
            ledger::contains(reachability.missed, member.id))
            notes.missed_since = notes.missed_since.value_or(now);
        else
            notes.missed_since.reset();
        if (const Instant at = next_question(notes, member, reachability); at > now) {
            next_ = std::min(next_, at);
            return;
        }
        if (!reported_on(notes, member) && notes.asked)
            notes.retry_pause = std::min(2 * notes.retry_pause, retried_every);
        notes.asked = now;
        if (notes.missed_since && !notes.first_asked) notes.first_asked = now;
        notes.awaited = true;
        queries.push_back({device, member.id, member.name});
    };
    for (const AgreedMember& member : state.members) {
        if (member.id == self_) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceDevice* device : power_devices(state, level)) consider(member, *device);
        }
    }
    return queries;
}

/// A node that has just lost its power is heard for a moment longer. So an "off" voids the ledger's
/// "on" only if the node is still heard when that moment is over.
std::vector<PowerReported> PowerMonitor::unrecorded(const ClusterState& state,
                                                    const Reachability& reachability, Instant now) {
    std::vector<PowerReported> reports;
    const auto consider = [&](const AgreedMember& member, const FenceDevice& device) {
        Notes& notes = notes_of(member, device);
        if (notes.answered_on == false && !ledger::contains(reachability.heard, member.id))
            notes.answered_on.reset();
        if (!notes.answered_on) return;
        const Duration doubt = 2 * state.timing.path_limit + asked_every;
        if (!notes.report_due) notes.report_due = *notes.answered_on ? now : after(now, doubt);
        if (now < *notes.report_due || reports.size() >= reports_max) return;
        notes.report_due = after(now, asked_every);
        reports.push_back({member.id, member.incarnation, device, *notes.answered_on});
    };
    for (const AgreedMember& member : state.members) {
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceDevice* device : power_devices(state, level)) consider(member, *device);
        }
    }
    return reports;
}

std::optional<PowerOffReport> PowerMonitor::take(const PowerResult& result,
                                                 const ClusterState& state,
                                                 const Reachability& reachability) {
    const AgreedMember* member = state.member(result.target);
    const FenceDevice* device = state.device(result.device);
    if (member == nullptr || device == nullptr) return std::nullopt;
    Notes& notes = notes_of(*member, *device);
    notes.awaited = false;
    if (result.power == Power::unknown) return std::nullopt;
    notes.has_answered = true;
    notes.is_on_while_missed = result.power == Power::on && notes.first_asked.has_value();
    if (ledger::contains(reachability.heard, member->id))
        notes.answered_on = result.power == Power::on;
    if (result.power == Power::on) notes.reported_off.reset();
    if (result.power == Power::on || !reported_on(notes, *member) || !is_in_use(state))
        return std::nullopt;
    return PowerOffReport{member->id, member->incarnation, device->name};
}

void PowerMonitor::take(const PowerOffReport& seen, const ClusterState& state, Instant now) {
    const AgreedMember* member = state.member(seen.member);
    const FenceDevice* device = state.device(seen.device);
    if (member != nullptr && device != nullptr && member->incarnation == seen.incarnation)
        notes_of(*member, *device).reported_off = now;
}

std::vector<std::string> PowerMonitor::silent_devices(const AgreedMember& member,
                                                      Instant at) const {
    std::vector<std::string> silent;
    for (const auto& [key, notes] : notes_) {
        const bool is_overdue =
            notes.first_asked && at - *notes.first_asked >= answer_expected_within;
        if (key.first == member.id && notes.incarnation == member.incarnation && is_overdue &&
            !notes.has_answered && !notes.reported_off)
            silent.push_back(key.second);
    }
    return silent;
}

bool PowerMonitor::has_found_on(const ClusterState& state, const AgreedMember& member,
                                const FenceLevel& level) const {
    const PowerDevices devices = power_devices(state, level);
    return !devices.empty() && std::ranges::all_of(devices, [&](const FenceDevice* device) {
        const auto found = notes_.find({member.id, device->name});
        return found != notes_.end() && found->second.incarnation == member.incarnation &&
               found->second.is_on_while_missed && !found->second.reported_off;
    });
}

std::optional<std::size_t> PowerMonitor::fence_level_reporting_off(const ClusterState& state,
                                                                   const AgreedMember& member,
                                                                   Instant since) const {
    const auto says_off = [&](const FenceDevice* device) {
        const auto found = notes_.find({member.id, device->name});
        return found != notes_.end() && found->second.incarnation == member.incarnation &&
               found->second.reported_off >= since;
    };
    std::optional<std::size_t> first;
    for (std::size_t level = 0; level < member.fence.levels.size(); ++level) {
        const FenceLevel& parts = member.fence.levels[level];
        if (is_contradicted(member, parts)) continue;
        const PowerDevices devices = power_devices(state, parts);
        if (devices.empty() || !std::all_of(devices.begin(), devices.end(), says_off)) continue;
        // The other levels cannot finish without an enforced lease, or without a trusted watchdog.
        const bool can_finish = has_self_fencing(parts) ? can_self_fence(member)
                                                        : member.enforcement == Enforcement::on;
        if (can_finish || is_confirmed_by_power(state, {.levels = {parts}})) return level;
        if (!first) first = level;
    }
    return first;
}

}  // namespace inquest::agreement
