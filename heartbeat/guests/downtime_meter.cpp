#include "heartbeat/guests/downtime_meter.hpp"

#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::guests {
namespace {

/// The ledger names the cause a moment after the owner's report.
constexpr Duration cause_delay = std::chrono::seconds(1);
/// The reports of a live migration's two ends leave a gap, which is longer than its pause.
constexpr Duration migration_gap_max = std::chrono::seconds(3);
/// A restart of a daemon, or a requested start, takes less time.
constexpr Duration doubt_max = std::chrono::seconds(60);
/// After a longer gap between two looks, reports need this long to arrive again.
constexpr Duration gap_max = std::chrono::seconds(5);

/// The member that reports the VM as running. A guest that shuts down for a move still runs.
MemberId runner_of(const ClusterState& state, const GuardedVm& vm, const VmView& view, bool was_up,
                   Instant now) {
    for (const MemberId member :
         {is_owned(state, vm) ? vm.owner->member : no_member_id,
          vm.co_owner ? vm.co_owner->boot.member : no_member_id, vm.destination}) {
        const wire::VmStatus* seen = view.vm(member, vm.uuid, now);
        if (seen == nullptr || !seen->storage.empty()) continue;
        const bool is_source = vm.destination != no_member_id && member != vm.destination;
        if (seen->state == wire::VmState::running ||
            (was_up && is_source && seen->state == wire::VmState::stopping))
            return member;
    }
    return no_member_id;
}

std::optional<VmFailure> newest_failure(const GuardedVm& vm) {
    if (vm.failures.empty()) return std::nullopt;
    const VmFailure& newest = vm.failures.back();
    // A failed start that a request has forgiven is no new failure.
    const bool is_forgiven = newest.what == VmFailure::What::start_failed && !newest.uses_restart;
    return is_forgiven ? std::nullopt : std::optional(newest);
}

std::string_view downtime_cause(VmFailure::What what) {
    if (what == VmFailure::What::unhealthy) return "health";
    if (is_failed_start(what)) return "start";
    return is_failure(what) ? "crash" : "user";
}

/// A recovery from lost quorum restarts inquestd, which then has not seen the lost nodes' VMs run.
std::string_view cause_if_never_seen(const ClusterState& state, const GuardedVm& vm) {
    return !is_owned(state, vm) && wait_after_recovery(state) ? "node" : "start";
}

bool restarts_for_uplink(const GuardedVm& vm) {
    return vm.destination != no_member_id && vm.move.cause == MoveCause::network &&
           !vm.move.is_live_only;
}

Duration delay_of(std::string_view cause) {
    return cause == "move" ? migration_gap_max : cause_delay;
}

bool is_planned_cause(std::string_view cause) {
    return cause == "move" || cause == "pause" || cause == "user";
}

}  // namespace

/// The first failure stays the cause. A failure during a planned downtime replaces that cause.
std::string_view DowntimeMeter::find_cause(const ClusterState& state, const GuardedVm& vm,
                                           const wire::VmStatus* seen, const Record& record) {
    const std::string_view before = record.cause;
    if (!before.empty() && before != "unknown" && !is_planned_cause(before)) return before;
    if (seen != nullptr && !seen->storage.empty()) return "storage";
    if (vm.destination != no_member_id && vm.move.cause == MoveCause::storage) return "storage";
    if (restarts_for_uplink(vm)) return "network";
    if (const auto failure = newest_failure(vm); failure && failure != record.last_failure)
        return downtime_cause(failure->what);
    if (record.phase == Phase::in_doubt) return "unknown";
    if (!record.owner && seen != nullptr && seen->state == wire::VmState::paused) return "pause";
    if (!record.owner) return before == "pause" ? before : cause_if_never_seen(state, vm);
    const AgreedMember* host = state.member(record.owner->member);
    if (host != nullptr && host->departure != Departure::none && vm.is_released) return "move";
    if (host != nullptr && host->condemnation) return "node";
    if (is_planned_cause(before)) return before;
    if (host == nullptr || host->incarnation != record.owner->incarnation) return "node";
    if (vm.destination != no_member_id || vm.co_owner ||
        (vm.last_migration && vm.last_migration->epoch == record.epoch))
        return "move";
    // A backup in stop mode, unless the ledger names a failure later.
    if (seen != nullptr && seen->state == wire::VmState::stopping) return "user";
    return seen != nullptr && seen->state == wire::VmState::paused ? "pause" : "unknown";
}

DowntimeMeter::Change DowntimeMeter::change_of(const ClusterState& state, const Record& record,
                                               std::string_view to, Instant now) {
    const AgreedMember* host = record.owner ? state.member(record.owner->member) : nullptr;
    return {.vm = record.name,
            .node = host == nullptr ? "" : host->name,
            .state = to,
            .cause = record.cause,
            .length = now - record.last_up,
            .uuid = record.uuid};
}

void DowntimeMeter::take_unreachable(const placement::Hosts& hosts) {
    unreachable_.clear();
    for (const placement::Host& host : hosts) {
        if (!host.is_heard() || !host.findings) continue;
        for (const placement::Finding& finding : *host.findings) {
            if (finding.kind == placement::Finding::Kind::unreachable)
                unreachable_.insert(finding.vms.begin(), finding.vms.end());
        }
    }
}

void DowntimeMeter::excuse(const std::set<VmUuid>& waiting, Instant now) {
    for (auto& [uuid, record] : records_) {
        if (waiting.contains(uuid) && record.cause == "start" && !record.owner &&
            record.reported_cause.empty())
            record.last_up = now;
    }
}

std::optional<DowntimeMeter::Change> DowntimeMeter::current(const ClusterState& state,
                                                            const VmUuid& uuid, Instant now) const {
    const auto known = records_.find(uuid);
    if (known == records_.end()) return std::nullopt;
    const Record& record = known->second;
    if (record.phase != Phase::up && record.reported_cause.empty()) return std::nullopt;
    Change change = change_of(state, record, record.phase == Phase::up ? "running" : "down", now);
    if (record.phase == Phase::up && unreachable_.contains(uuid)) {
        change.state = "down";
        change.cause = "network";
    }
    return change;
}

std::optional<DowntimeMeter::Change> DowntimeMeter::on_missing(const ClusterState& state,
                                                               const GuardedVm& vm,
                                                               const VmView& view, Record& record,
                                                               Instant now) {
    const bool owned = is_owned(state, vm);
    const wire::VmStatus* seen = owned ? view.vm(vm.owner->member, vm.uuid, now) : nullptr;
    const bool is_late = now - record.last_up >= doubt_max;
    const bool is_silent = seen == nullptr || seen->state == wire::VmState::unknown;
    if (record.phase == Phase::up && vm.epoch == record.epoch && (!is_silent || vm.is_released))
        record.last_up = record.refreshed;
    // A guest that waits for its storage loses nothing if that answers again soon.
    const bool may_go_on = is_silent || (seen->state == wire::VmState::running && !is_late);
    if (record.phase != Phase::down)
        record.phase =
            owned && vm.epoch == record.epoch && may_go_on ? Phase::in_doubt : Phase::down;
    record.cause = find_cause(state, vm, seen, record);
    const VmView::Room* room = record.owner ? view.room(record.owner->member, now) : nullptr;
    if ((record.cause == "unknown" || record.cause == "user") && room != nullptr &&
        room->error_kind == wire::HostError::shutdown)
        record.cause = "move";
    const bool has_failed = record.phase == Phase::down && record.owner &&
                            record.cause != "unknown" &&
                            now - record.last_up >= delay_of(record.cause);
    if ((!has_failed && !is_late) || record.cause == record.reported_cause) return std::nullopt;
    record.reported_cause = record.cause;
    return change_of(state, record, "down", now);
}

std::optional<DowntimeMeter::Change> DowntimeMeter::on_running(const ClusterState& state,
                                                               const GuardedVm& vm,
                                                               const Record& record,
                                                               Instant now) const {
    if (record.phase == Phase::up) return std::nullopt;
    Change change = change_of(state, record, "running", now);
    change.cause = find_cause(state, vm, nullptr, record);
    change.is_exact = now - watching_since_ >= gap_max;
    if (record.phase == Phase::in_doubt && vm.epoch == record.epoch)
        change.length = Duration::zero();
    if (!record.reported_cause.empty()) return change;
    const bool is_brief = change.length < delay_of(change.cause) &&
                          (is_planned_cause(change.cause) || change.cause == "unknown");
    if (record.phase == Phase::in_doubt || !record.owner || !change.is_exact || is_brief)
        return std::nullopt;
    return change;
}

std::vector<DowntimeMeter::Change> DowntimeMeter::update_from(const ClusterState& state,
                                                              const VmView& view,
                                                              const LastBeat& last_beat,
                                                              Instant now) {
    if (now - std::exchange(looked_at_, now) > gap_max) {
        // The reports have gone on while this node had no quorum.
        for (auto& [uuid, record] : records_) {
            watching_since_ = now;
            const auto age = view.since_seen(uuid, now);
            if (age && record.phase == Phase::up && now - *age > record.refreshed + gap_max)
                record.last_up = record.refreshed = now - *age;
        }
    }
    std::vector<Change> changes;
    std::erase_if(records_, [&](const auto& known) {
        const GuardedVm* vm = state.vms.vm(known.first);
        if (vm != nullptr && vm->target_role == TargetRole::running) return false;
        if (!known.second.reported_cause.empty())
            changes.push_back(change_of(state, known.second, "stopped", now));
        return true;
    });
    for (const GuardedVm& vm : state.vms.list) {
        if (vm.target_role != TargetRole::running) continue;
        Record fresh{.uuid = vm.uuid,
                     .name = vm.name,
                     .last_up = now,
                     .refreshed = now,
                     .epoch = vm.epoch,
                     .last_failure = newest_failure(vm)};
        Record& record = records_.try_emplace(vm.uuid, fresh).first->second;
        const MemberId runner = runner_of(state, vm, view, record.phase == Phase::up, now);
        if (runner == no_member_id) {
            const VmView::Room* room = vm.owner ? view.room(vm.owner->member, now) : nullptr;
            if (room == nullptr && now - watching_since_ < gap_max) continue;
            if (auto change = on_missing(state, vm, view, record, now))
                changes.push_back(std::move(*change));
            continue;
        }
        if (auto change = on_running(state, vm, record, now)) {
            change->new_node = name_of(state, runner);
            if (change->cause == "storage") change->is_exact = false;
            changes.push_back(std::move(*change));
        }
        fresh.phase = Phase::up;
        fresh.owner = vm.owner ? vm.owner : record.owner;
        // A report outlives its sender by seconds, so the last heartbeat dates a node's failure.
        fresh.last_up = last_beat(runner).value_or(now);
        // The ledger may record a failure before the owner's report arrives.
        const bool is_news = record.phase == Phase::up && fresh.last_failure != record.last_failure;
        if (is_news && now - record.refreshed < cause_delay) continue;
        if (vm.destination != no_member_id && vm.destination != runner &&
            vm.move.cause != MoveCause::storage)
            fresh.cause = restarts_for_uplink(vm) ? "network" : "move";
        record = std::move(fresh);
    }
    return changes;
}

}  // namespace inquest::guests
