#include "vmguard/rules/reconciler.hpp"

#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/rules/driver_traits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;

/// Listings come each second.
constexpr Duration responsive_for = 3s;
constexpr Duration step_at_least_each = 1s;
constexpr Duration ask_again = 1s;
constexpr std::size_t fetched_ahead_at_once = 4;
/// After this the last listing is no evidence that a VM runs.
constexpr Duration listing_proves_for = 5s;
/// How long a VM that the ledger no longer lists keeps its mark.
constexpr Duration mark_kept = 5s;

/// The phase that an earlier guard has left the VM in, until a listing says more.
Phase phase_of(const VmRecord& record) {
    if (is_leaving(record.what))
        return phase::Migrating{.is_abandoned = true, .is_of_old_move = true};
    const bool was_running =
        record.what == RecordedState::started || record.what == RecordedState::arrived_paused;
    return was_running ? Phase(phase::Running{.is_confirmed = false}) : phase::Stopped{};
}

bool is_same_goal(const wire::DesiredVm& a, const wire::DesiredVm& b) {
    return a.ownership_index == b.ownership_index && a.goal == b.goal && a.to_node == b.to_node &&
           a.move.request.index == b.move.request.index;
}

/// A shorter `--migration-timeout` counts from the next move: this one could end in a restart.
wire::DesiredVm with_longest_timeout(wire::DesiredVm desired,
                                     const std::optional<wire::DesiredVm>& before) {
    if (before && is_same_goal(*before, desired))
        desired.move.timeout = std::max(desired.move.timeout, before->move.timeout);
    return desired;
}

/// Notes what ends with the VM's present goal. `next` follows it.
void end_goal(LocalVm& vm, const wire::DesiredVm& next,
              const std::optional<Instant>& shutdown_began, Instant now) {
    if (!vm.desired) return;
    if (next.goal == wire::VmGoal::foreign || (is_ours(*vm.desired) && !is_ours(next)))
        vm.copy_permitted_at.reset();
    if (!shutdown_began || vm.desired->goal != wire::VmGoal::leave) return;
    vm.tried_nodes.push_back(vm.desired->to_node);
    vm.last_try_ended = now;
}

/// A guest without its disks can neither migrate nor shut down. So a machine that reboots waits for
/// them while the VM has no destination. One that powers off may be running on a battery.
void await_disks(LocalVm& vm, const HostContext& host) {
    if (!host.shutdown_began || !vm.disk_fault || host.ready_peers.empty()) return;
    const bool awaits_move = vm.desired->goal == wire::VmGoal::run && vm.is_active() &&
                             !vm.in<phase::ShuttingDown>() && !vm.in<phase::PoweringOff>();
    if (awaits_move && host.now < after(*host.shutdown_began, evacuation_tries_max))
        vm.last_try_ended = host.now;
}

std::string in_quotes(const std::string& why) {
    return why.empty() ? "" : fmt::format(" why=\"{}\"", why);
}

}  // namespace

Reconciler::Reconciler(const DriverTraits& format, const VmRecords& before, Duration shutdown_grace,
                       const Definitions& definitions, const std::vector<VmUuid>& writers)
    : driver_(&format), shutdown_grace_(shutdown_grace), records_(before), records_due_(before) {
    for (const auto& [uuid, record] : before) {
        LocalVm& vm = entry(uuid).vm;
        vm.record = record;
        vm.phase = phase_of(record);
        if (record.what == RecordedState::paused_by_guard) vm.paused_at = Instant();
        entry(uuid).is_start_lost =
            record.what == RecordedState::started && std::ranges::count(writers, uuid) == 0;
        if (record.what != RecordedState::ended) vm.writes.mark_in_flight();
    }
    for (const VmUuid& uuid : writers) entry(uuid).vm.writes.mark_in_flight();
    for (const auto& [uuid, definition] : definitions)
        entry(uuid).tracker = DefinitionTracker(definition);
}

Reconciler::Entry& Reconciler::entry(const VmUuid& uuid) {
    const auto [position, is_new] = entries_.try_emplace(uuid);
    LocalVm& vm = position->second.vm;
    if (!is_new) return position->second;
    vm.uuid = uuid;
    if (const auto record = records_.find(uuid); record != records_.end())
        vm.record = record->second;
    vm.listed_at = last_listed_.value_or(Instant());
    for (const ListedVm& actual : listing_.vms) {
        if (actual.uuid == uuid) vm.actual = actual;
    }
    if (!vm.is_active()) return position->second;
    vm.writes.mark_in_flight();
    vm.apply(event::SeenActive{});
    return position->second;
}

HostContext Reconciler::host_context(const Clocks& now) const {
    const auto lasts = [&](const wire::LeaseUpdate& lease) {
        return wire::remaining(lease, now.reading()) > Duration::zero();
    };
    const bool leased = desired_ && lasts(desired_->lease) && lasts(lease_);
    return {
        .driver = *driver_,
        .now = now.now,
        .leased = leased,
        .condemned = desired_ && desired_->condemned,
        .is_responsive = last_listed_ && now.now < after(*last_listed_, responsive_for),
        .is_silent = last_listed_ && now.now >= after(*last_listed_, listing_proves_for),
        .write_error = write_error_,
        .shutdown_grace = shutdown_grace_,
        .has_daemon = has_daemon_,
        .hook = listing_.hook.status,
        .is_start_blocked = !listing_.start_blocker.empty(),
        .may_keep_running = lasts(lease_) || !lease_.is_enforced,
        .desired_at = desired_ ? desired_->lease.read.now : Instant(),
        .shutdown_began = shutdown_began_,
        .migrations = static_cast<unsigned>(std::ranges::count_if(
            entries_, [](const auto& one) { return one.second.vm.pending.has(VmAction::move); })),
        .ready_peers = ready_peers(now.now),
        .renewed_at = renewed_at_,
        .unrenewed_for = unrenewed_for(now.now),
        .condemn_after = desired_ ? desired_->condemn_after : Duration(),
        .is_lease_enforced = lease_.is_enforced};
}

// ---- Inputs -------------------------------------------------------------------------------------

void Reconciler::receive(const wire::DesiredState& desired, const Clocks& now) {
    const bool is_first = !desired_;
    // The administrator may have repaired a guest just before arming, and after its last check.
    if (!is_first && !desired_->is_armed && desired.is_armed) {
        for (auto& [uuid, entry] : entries_) entry.health.restart_timeout();
    }
    desired_ = desired;
    lease_ = desired.lease;
    note_renewal(lease_);
    has_daemon_ = true;
    admits_vms_ = admits_vms(desired);
    expire_enrollments(now.now);
    for (auto& [uuid, entry] : entries_) {
        const bool is_desired = std::binary_search(
            desired.vms.begin(), desired.vms.end(), wire::DesiredVm{.uuid = uuid},
            [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
        if (is_desired || !entry.vm.desired) continue;
        entry.vm.desired.reset();
        entry.forgotten = now.now;
    }
    for (const wire::DesiredVm& vm : desired.vms) assign(vm, now);
    std::erase_if(failures_, [&](const wire::VmFailureReport& failure) {
        return failure.number <= desired.failures_acked;
    });
    for (auto& [uuid, entry] : entries_) {
        if (is_first && entry.vm.is_state_fresh()) observe(entry, listing_, now);
    }
    next_ = now.now;
}

void Reconciler::receive(const wire::LeaseUpdate& lease, const Clocks& now) {
    lease_ = lease;
    note_renewal(lease_);
    next_ = now.now;
}

void Reconciler::assign(const wire::DesiredVm& desired, const Clocks& now) {
    Entry& entry = this->entry(desired.uuid);
    LocalVm& vm = entry.vm;
    entry.forgotten.reset();
    follow_terms(vm, desired, now.now);
    // A failed hand-over renews the ownership. The move and the phase go on under the new one.
    if (vm.is_shared() && is_ours(desired) && desired.epoch == vm.desired->epoch + 1)
        vm.desired->ownership_index = desired.ownership_index;
    const bool is_new = !vm.desired || vm.desired->ownership_index != desired.ownership_index;
    // The first DesiredState of a restarted guard may name the ownership of its record.
    if (is_new && (!vm.record || vm.record->ownership_index < desired.ownership_index))
        vm.apply(event::NewOwnership{});
    if (is_new) {
        vm.owned_since = now.now;
        entry.failures_in_a_row = 0;
        entry.may_have_old_press = true;
        // The former owner completed the hand-over before it released the VM: list it again.
        const auto& handover = vm.actual ? vm.actual->handover : std::nullopt;
        // Proxmox VE sends no event, so the last listing may be older than the whole move.
        const bool was_awaited = vm.desired && vm.desired->goal == wire::VmGoal::arrive;
        if (handover ? !handover->complete : was_awaited) vm.changed = now.now;
    }
    if (!vm.desired || !is_same_goal(*vm.desired, desired)) {
        end_goal(vm, desired, shutdown_began_, now.now);
        vm.desired_since = now.now;
        // A move overrides a stop, as a start does.
        const bool overrides_stop = vm.desired && vm.desired->goal == wire::VmGoal::stop &&
                                    desired.goal == wire::VmGoal::leave;
        const bool shall_run = desired.goal == wire::VmGoal::run || overrides_stop;
        vm.apply(event::DesiredChanged{shall_run && !shutdown_began_});
        if (desired.goal == wire::VmGoal::arrive) entry.permit = {};
        if (desired.goal == wire::VmGoal::leave) needs_listing_ = true;
    }
    if (desired.move.destination == wire::DestinationState::ready)
        vm.destination_was_ready = now.now;
    vm.name = desired.name;
    if (vm.desired && vm.desired->health_timeout != desired.health_timeout)
        entry.health.restart_timeout();
    if (desired.health_timeout > Duration::zero()) entry.health_timeout = desired.health_timeout;
    vm.desired = with_longest_timeout(desired, vm.desired);
}

void Reconciler::receive(const wire::DefinitionPiece& piece, const Clocks& now) {
    const auto found = entries_.find(piece.uuid);
    if (found == entries_.end()) return;
    Entry& entry = found->second;
    StartDefinition& text = entry.vm.text;
    if (!entry.vm.desired || entry.vm.desired->digest != piece.digest) return;
    if (text.digest != piece.digest) text = {.digest = piece.digest, .probes = piece.probes};
    if (text.complete || piece.offset != text.definition.size()) return;
    text.definition += piece.definition;
    text.complete = text.definition.size() == piece.definition_bytes;
    // The digest differs if the pieces belong to different definitions.
    if (text.complete && wire::definition_digest(text.definition, text.probes) != text.digest)
        text = {};
    entry.fetched = {};
    next_ = now.now;
}

void Reconciler::examined(std::uint64_t number, const PreflightResult& found, const Clocks& now) {
    examinations_.take(number, found, now.now);
    for (const wire::VmEvidence& one : found ? found->evidence : std::vector<wire::VmEvidence>()) {
        if (examinations_.is_current(one.vm, number)) entry(one.vm).vm.evidence = one.evidence;
    }
    next_ = now.now;
}

void Reconciler::records_written(const std::optional<Error>& error, const Clocks& now) {
    next_ = now.now;
    write_error_ = error;
    if (!error && writing_) {
        records_ = *writing_;
        for (const auto& [uuid, record] : records_) {
            if (knows(uuid)) entry(uuid).vm.record = record;
        }
    }
    if (error) write_at_ = after(now.now, ask_again);
    writing_.reset();
}

void Reconciler::probed(const VmUuid& uuid, const std::optional<SignOfLife>& life,
                        const Clocks& now) {
    auto* stopped = std::get_if<phase::Stopped>(&entry(uuid).vm.phase);
    if (stopped != nullptr && stopped->probe.is_pending) stopped->probe = {false, now.now, life};
    next_ = now.now;
}

// ---- Steps --------------------------------------------------------------------------------------

Decision Reconciler::decide_on(const Entry& entry, const HostContext& host) const {
    const LocalVm& vm = entry.vm;
    const auto may_keep_it_off = [&](const wire::VmFailureReport& report) {
        using What = VmFailure::What;
        const bool is_off = report.what == What::shut_down || report.what == What::destroyed;
        return report.uuid == vm.uuid &&
               (report.what == What::saved || report.what == What::stopped ||
                (is_off && vm.desired->stays_off));
    };
    const auto is_its_failed_start = [&](const wire::VmFailureReport& report) {
        return report.uuid == vm.uuid && is_failed_start(report.what);
    };
    return decide(vm, host,
                  {.restart_reason = examinations_.restart_reason(vm.uuid),
                   .awaits_ledger = vm.desired && std::ranges::any_of(failures_, may_keep_it_off),
                   .has_uncommitted_failure = std::ranges::any_of(failures_, is_its_failed_start),
                   .lock_wait = examinations_.lock_wait(vm.uuid),
                   .health_remedy = health_remedy(entry, host)});
}

Tasks Reconciler::step(const Clocks& now) {
    Tasks tasks;
    tasks.needs_listing = std::exchange(needs_listing_, false);
    HostContext host = host_context(now);
    next_ = after(now.now, step_at_least_each);
    if (const Duration left = wire::remaining(lease_, now.reading()); left > Duration::zero())
        next_ = std::min(next_, after(now.now, left));
    if (desired_ && wire::remaining(desired_->lease, now.reading()) == Duration::zero())
        admits_vms_ = false;
    announce(now.now, tasks);
    plan_stops(host, tasks);
    if (shutdown_busy_at_ && has_shutdown_work(host)) shutdown_busy_at_ = now.now;
    drop_gone_vms(now.now);
    finish_unguard(now, tasks);
    follow_disks(now.now, tasks);
    probe_storages(now.now, tasks);
    plan_starts(host);
    std::vector<const LocalVm*> named;
    for (auto& [uuid, entry] : entries_) {
        follow_rest(entry.vm, now);
        check_writes(entry, now.now, tasks);
        watch_health(entry, host, tasks);
        if (machine_stop_.is_reboot) await_disks(entry.vm, host);
        const bool was_migrating = entry.vm.pending.has(VmAction::move);
        const Decision decision = decide_on(entry, host);
        carry_out(entry, decision, now, tasks);
        pass_on_if_obstructed(entry, decision, now);
        if (!was_migrating && entry.vm.pending.has(VmAction::move)) ++host.migrations;
        if (decision.recheck_at > now.now) next_ = std::min(next_, decision.recheck_at);
        log_state(entry, decision, tasks);
        if (entry.vm.desired) named.push_back(&entry.vm);
    }
    examinations_.step(named, now.now, tasks);
    fetch_ahead(now, tasks);
    write_records(now, tasks);
    return tasks;
}

void Reconciler::log_state(Entry& entry, const Decision& decision, Tasks& tasks) {
    const LocalVm& vm = entry.vm;
    // Before the first DesiredState the guard knows neither the VM's name nor its owner.
    if (!desired_ || (entry.logged_state == decision.state && entry.why == decision.why)) return;
    const bool is_owned = vm.desired && is_ours(*vm.desired);
    const std::string& name = vm.name.empty() && vm.actual ? vm.actual->name : vm.name;
    const bool has_space = name.find(' ') != std::string::npos;
    tasks.lines.push_back(fmt::format("vm={} state={}->{} epoch={}{}",
                                      has_space ? '"' + name + '"' : name, word(entry.logged_state),
                                      word(decision.state), is_owned ? vm.desired->epoch : 0,
                                      in_quotes(decision.why)));
    entry.logged_state = decision.state;
    entry.why = decision.why;
}

void Reconciler::fetch(Entry& entry, const Clocks& now, Tasks& tasks) {
    const LocalVm& vm = entry.vm;
    if (now.now < after(entry.fetched, ask_again)) return;
    const bool goes_on = vm.text.digest == vm.desired->digest;
    const std::size_t offset = goes_on ? vm.text.definition.size() : 0;
    tasks.piece_requests.push_back(
        {vm.uuid, vm.desired->digest, static_cast<std::uint32_t>(offset)});
    entry.fetched = now.now;
}

/// Prefetches the definitions of other nodes' VMs, for a faster failover and for examinations. This
/// is not urgent, so only a few are requested at a time.
void Reconciler::fetch_ahead(const Clocks& now, Tasks& tasks) {
    std::size_t room = fetched_ahead_at_once;
    for (auto& [uuid, entry] : entries_) {
        if (room == 0) return;
        if (!entry.vm.desired || entry.vm.has_definition()) continue;
        fetch(entry, now, tasks);
        --room;
    }
}

std::optional<std::vector<Examined>> Reconciler::to_examine() const {
    std::vector<Examined> vms;
    for (const auto& [uuid, entry] : entries_) {
        const LocalVm& vm = entry.vm;
        if (!vm.desired) continue;
        if (!vm.has_definition() || !vm.was_listed()) return std::nullopt;
        vms.push_back(examined_form(vm));
    }
    return vms;
}

void Reconciler::carry_out(Entry& entry, const Decision& decision, const Clocks& now,
                           Tasks& tasks) {
    LocalVm& vm = entry.vm;
    const std::uint64_t recorded_since = vm.record ? vm.record->ownership_index : 0;
    if (decision.record && decision.record->ownership_index >= recorded_since &&
        !vm.is_ending(decision.record->ownership_index)) {
        records_due_[vm.uuid] = *decision.record;
        vm.pending_record = decision.record;
    }
    if (decision.fetch) fetch(entry, now, tasks);
    auto* stopped = std::get_if<phase::Stopped>(&vm.phase);
    if (decision.probe && stopped != nullptr && !std::exchange(stopped->probe.is_pending, true))
        tasks.probes.push_back({vm.uuid, vm.text.probes, vm.text.definition,
                                examinations_.lock_wait(vm.uuid) != wire::LockWait::none});
    const bool is_requested = decision.action && submit(entry, *decision.action, now, tasks);
    if (decision.event && (is_requested || !decision.action)) {
        const std::size_t before = vm.phase.index();
        vm.apply(*decision.event);
        if (!is_requested && vm.phase.index() != before) next_ = now.now;
    }
    if (decision.check_images && is_requested &&
        !std::exchange(vm.storage.is_checking_images, true))
        tasks.image_checks[vm.uuid] = vm.actual->live;
    const bool is_forgotten = entry.forgotten && now.now >= after(*entry.forgotten, mark_kept);
    // A DesiredState has no room for all unguarded VMs, and a copy that is to go must keep its
    // mark.
    const bool may_unmark =
        is_forgotten && desired_->unguardings.empty() && host_context(now).leased;
    if (may_unmark && vm.actual && vm.actual->marked) submit(entry, VmAction::unmark, now, tasks);
}

bool Reconciler::submit(Entry& entry, VmAction action, const Clocks& now, Tasks& tasks) {
    LocalVm& vm = entry.vm;
    if (vm.pending.has(action) || now.now < after(entry.refused, ask_again)) return false;
    ActionRequest request{.action = action, .uuid = vm.uuid};
    if (action == VmAction::start) {
        request = entry.tracker.start(*driver_, vm, *desired_);
        request.restores = vm.in<phase::Saved>() != nullptr;
        request.terms = vm.terms;
        // This guard has followed the disks that the ledger may still lack.
        request.terms.is_home = vm.terms.is_home || request.has_seen_last_run;
        const auto ready = driver_->startable(request.definition, vm.uuid);
        if (!ready) {
            vm.apply(event::StartRequested{});
            vm.apply(
                event::StartFailed{fail(entry, VmFailure::What::start_failed, ready.error(), now)});
            return false;
        }
        request.definition = *ready;
        entry.permit = Permit(Permit::Operation::own_start, vm.desired->ownership_index, now.now);
    }
    if (action == VmAction::move) {
        request.paths = vm.desired->move.paths;
        const wire::MigrationPaths allowed = wire::allowed_paths(request.paths);
        request.to = allowed.empty() ? "" : allowed.front().address;
        request.epoch = vm.desired->epoch;
    }
    note_health_action(entry, action, now);
    if (action == VmAction::pause) vm.paused_at = now.now;
    if (action == VmAction::resume) vm.storage.resumed = now.now;
    vm.pending.begin(action, now.now);
    tasks.requests.push_back(std::move(request));
    return true;
}

void Reconciler::write_records(const Clocks& now, Tasks& tasks) {
    if (writing_ || records_due_ == records_ || now.now < write_at_) return;
    writing_ = records_due_;
    tasks.records = records_due_;
}

}  // namespace inquest::vmguard
