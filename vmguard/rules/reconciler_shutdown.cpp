// The guard's end: the hand-over at a shutdown of the machine, and its report that it is idle.
// The guests that go down with another host take their turns here too.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A shutdown waits so long for a silent hypervisor, or for releases that find no quorum.
constexpr Duration shutdown_lingers = std::chrono::seconds(15);

/// The end of a lease that nobody renews moves by less than this between two updates.
constexpr Duration lease_end_jitter = std::chrono::milliseconds(100);

/// A UPS tells the nodes within this time of each other. The owners then need this node's vote.
constexpr Duration peers_awaited = std::chrono::seconds(6);
/// `inquest vm guard` has succeeded or given up by then.
constexpr Duration enrollment_timeout = std::chrono::minutes(5);

/// Beyond its shutdown timeout a guest needs this long to be powered off and released.
constexpr Duration release_time = std::chrono::seconds(15);

/// The guard presses the button by then, so that `needed` fits into the machine's time. A guest
/// that could never fit still gets a while to move.
Instant latest_press(Instant began, const MachineStop& stop, Duration needed) {
    return after(began, std::max(stop.guards_share() - needed, stop.guards_share() / 5));
}

/// A guest that is paused for its disks obeys no button. On a host that stays it keeps its memory,
/// for as long as the lease lasts.
bool can_go_down(const LocalVm& vm, const HostContext& host) {
    if (host.shutdown_began || vm.must_stop || !vm.is_active()) return true;
    // It runs for a moment after each try to resume it.
    const bool is_tried =
        vm.storage.seen != Instant() && host.now < after(vm.storage.seen, storage_recovery_time);
    return vm.actual->run_state != ListedVm::RunState::io_error && !is_tried;
}

void set_must_stop(LocalVm& vm, bool must_stop, const HostContext& host) {
    const bool is_spared = std::exchange(vm.must_stop, must_stop) && !must_stop;
    if (is_spared && !host.shutdown_began && vm.in<phase::ShuttingDown>())
        vm.apply(event::DesiredChanged{vm.desired->goal != wire::VmGoal::stop});
}

/// A machine that reboots has time to learn what ends with it, as when the guests' storage returns
/// with another host (guests/shutdown_report.cpp). One that powers off may be running on a battery.
bool is_reboot_postponed(const std::optional<wire::DesiredState>& desired, const MachineStop& stop,
                         const HostContext& host) {
    return host.shutdown_began && stop.is_reboot && desired && desired->is_undecided &&
           desired->announcement.empty() && !desired->vms.empty() &&
           host.now < after(*host.shutdown_began, stop.guards_share());
}

bool is_power_off_held(const std::optional<wire::DesiredState>& desired, const MachineStop& stop,
                       const HostContext& host) {
    return host.shutdown_began && desired && desired->awaits_disks &&
           host.now < after(*host.shutdown_began, stop.guards_share());
}

/// True if this machine can keep the guest until its disks answer again.
bool can_await_disks(const LocalVm& vm, const MachineStop& stop, const HostContext& host) {
    if (vm.desired->goal == wire::VmGoal::stop) return false;
    if (!host.shutdown_began) return vm.must_stop;
    return stop.is_reboot && !host.ready_peers.empty() &&
           host.now < after(*host.shutdown_began, evacuation_tries_max);
}

/// A guest cannot shut down without its disks, so its time begins again when they answer.
void restart_time_without_disks(LocalVm& vm, Instant now) {
    auto* down = std::get_if<phase::ShuttingDown>(&vm.phase);
    if (down != nullptr && vm.disk_fault) down->began = now;
}

/// Every step but a migration has a time limit. A QEMU that outlives them all cannot be ended.
bool is_on_its_way(const LocalVm& vm, const HostContext& host) {
    if (!vm.desired || !vm.might_be_active()) return false;
    const bool is_queued = vm.desired->goal == wire::VmGoal::leave && host.migrations > 0;
    if (is_queued || vm.pending.has(VmAction::move)) return true;
    Instant from = std::max({evicted_since(vm, host).value(), vm.desired_since, vm.turn.ends()});
    if (const auto* down = vm.in<phase::ShuttingDown>()) from = std::max(from, down->began);
    if (const auto* failed = vm.in<phase::MoveFailed>()) from = std::max(from, failed->when);
    if (vm.desired->move.destination != wire::DestinationState::ready)
        from = std::max(from, vm.destination_was_ready);
    // The move may wait this long for a co-owner.
    if (vm.is_shared() && vm.desired->goal == wire::VmGoal::leave && !host.ready_peers.empty() &&
        !vm.in<phase::ShuttingDown>() && !vm.in<phase::PoweringOff>())
        from = std::max(from, after(*host.shutdown_began, vm.desired->move.timeout));
    // Writes to a lost storage do not end sooner for a longer wait.
    const bool is_off = vm.in<phase::PoweringOff>() || !vm.is_active();
    const bool is_ending = vm.in<phase::ShuttingDown>() || (is_off && vm.disk_fault);
    const Duration wait = is_ending ? evacuation_timeout : evacuation_timeout_max;
    return host.now < after(from, wait + shutdown_timeout(vm, host));
}

}  // namespace

bool admits_vms(const wire::DesiredState& desired) {
    if (desired.lease.left == Duration::zero()) return false;
    return std::any_of(desired.vms.begin(), desired.vms.end(), [](const wire::DesiredVm& vm) {
        return is_ours(vm) || vm.goal == wire::VmGoal::arrive;
    });
}

/// A silent hypervisor changes nothing: no VM starts without the answer to its hook.
bool Reconciler::is_idle() const {
    if (!desired_ || !last_listed_ || !enrolling_.empty()) return false;
    if (has_daemon_ && admits_vms_) return false;
    // pve-guests would go on, fail on the lock of such a guest, and leave it to be killed.
    if (is_stopping_unguarded() && !listing_.stop_awaits_guard) return false;
    return std::none_of(entries_.begin(), entries_.end(), [](const auto& one) {
        return one.second.vm.is_guarded() && one.second.vm.might_be_active();
    });
}

bool Reconciler::is_busy() const {
    return !enrolling_.empty() ||
           std::any_of(entries_.begin(), entries_.end(), [](const auto& one) {
               const LocalVm& vm = one.second.vm;
               return vm.is_guarded() && (vm.is_active() || vm.may_have_writes_in_flight());
           });
}

void Reconciler::begin_enrollment(const Candidate& candidate, const Clocks& now) {
    if (candidate.running) enrolling_[candidate.name] = now.now;
}

void Reconciler::expire_enrollments(Instant now) {
    for (const wire::DesiredVm& vm : desired_->vms) enrolling_.erase(vm.name);
    std::erase_if(enrolling_,
                  [&](const auto& one) { return now >= after(one.second, enrollment_timeout); });
}

void Reconciler::shut_down(const Clocks& now, const MachineStop& stop) {
    if (shutdown_busy_at_) return;
    machine_stop_ = stop;
    first_share_ = stop.guards_share();
    shutdown_busy_at_ = shutdown_began_ = now.now;
    const auto is_foreign = [](const wire::DesiredVm& vm) {
        return vm.goal == wire::VmGoal::foreign;
    };
    if (desired_ && std::any_of(desired_->vms.begin(), desired_->vms.end(), is_foreign))
        votes_until_ = after(now.now, peers_awaited);
    next_ = now.now;
}

void Reconciler::cancel_shutdown() {
    shutdown_busy_at_ = shutdown_began_ = std::nullopt;
    has_delayed_unguarded_ = false;
    for (auto& [uuid, entry] : entries_) entry.vm.tried_nodes.clear();
}

void Reconciler::announce(Instant now, Tasks& tasks) {
    if (!desired_ || !std::exchange(announced_, desired_->announcement).empty()) return;
    announced_at_ = now;
    tasks.announcement = announced_;
}

/// Only a node with the quorum learns that the guest of another node has ended.
std::vector<DepartingGuest> Reconciler::departing_guests(const HostContext& host) const {
    std::vector<DepartingGuest> all;
    for (const auto& [uuid, entry] : entries_) {
        const LocalVm& vm = entry.vm;
        if (!vm.desired || !(shutdown_began_ || vm.desired->goes_down)) continue;
        const bool departs = is_ours(*vm.desired)
                                 ? vm.is_active() || vm.pending.has(VmAction::start)
                                 : vm.desired->is_departing && is_lease_renewed(host.now);
        if (departs)
            all.push_back({&*vm.desired, shutdown_timeout(vm, host) + release_time});
        else if (!vm.desired->starts_after.empty())
            all.push_back({&*vm.desired});
    }
    return all;
}

bool Reconciler::ends_guests_here(const HostContext& host) const {
    const auto ends_here = [&](const auto& one) {
        const LocalVm& vm = one.second.vm;
        return vm.desired && is_ours(*vm.desired) && vm.is_active() &&
               (vm.desired->goes_down || host.ready_peers.empty() || vm.in<phase::ShuttingDown>());
    };
    return std::ranges::any_of(entries_, ends_here);
}

/// The platform stops its own guests only after the guarded ones. Where those cannot migrate, that
/// would break the order, and the others would lose their storage first.
std::vector<wire::DesiredVm> Reconciler::unguarded_guests(const HostContext& host) const {
    std::vector<wire::DesiredVm> all;
    if (!shutdown_began_ || !ends_guests_here(host)) return all;
    for (const auto& [uuid, startup] : listing_.unguarded_startups) {
        if (is_guarded(uuid) || (unguarded_stops_.contains(uuid) && unguarded_stops_.at(uuid)))
            continue;
        all.push_back({.uuid = uuid,
                       .owner = desired_->node,
                       .shutdown_timeout = std::chrono::seconds(startup.down_seconds),
                       .start_order = startup.order});
    }
    return all;
}

void Reconciler::stopped_unguarded(const std::vector<VmUuid>& guests) {
    for (const VmUuid& uuid : guests) unguarded_stops_[uuid] = true;
}

bool Reconciler::is_stopping_unguarded() const {
    return std::ranges::any_of(unguarded_stops_, [](const auto& one) { return !one.second; });
}

std::vector<VmUuid> Reconciler::remaining_unguarded() const {
    std::vector<VmUuid> all;
    for (const VmStartupChanged& guest : listing_.unguarded_startups) all.push_back(guest.uuid);
    for (const ListedVm& vm : listing_.vms) {
        if (listing_.stop_awaits_guard && is_active(vm.run_state)) all.push_back(vm.uuid);
    }
    std::erase_if(all, [&](const VmUuid& uuid) {
        return is_guarded(uuid) || unguarded_stops_.contains(uuid);
    });
    return all;
}

/// The other hosts leave with their storage when this guard does. So a guard that has delayed the
/// platform's stop runs it to its end.
void Reconciler::stop_remaining_unguarded(const HostContext& host, Tasks& tasks) {
    if (!shutdown_began_ || !desired_) return;
    const bool stays =
        desired_->vote_needed || std::ranges::any_of(desired_->vms, &wire::DesiredVm::goes_down);
    if (ends_guests_here(host) || (stays && listing_.stop_awaits_guard))
        has_delayed_unguarded_ = true;
    const auto is_awaited = [&](const auto& one) { return is_on_its_way(one.second.vm, host); };
    if (!owes_unguarded_stops(host.now) || is_stopping_unguarded() ||
        std::ranges::any_of(entries_, is_awaited))
        return;
    tasks.unguarded_stops = remaining_unguarded();
    for (const VmUuid& uuid : tasks.unguarded_stops) unguarded_stops_[uuid] = false;
}

bool Reconciler::owes_unguarded_stops(Instant now) const {
    return has_delayed_unguarded_ &&
           now < after(shutdown_began_.value(), machine_stop_.guards_share()) &&
           (is_stopping_unguarded() || !remaining_unguarded().empty());
}

/// Stops the unguarded guests whose turn it is, and returns the guarded ones.
std::map<VmUuid, DepartingGuest> Reconciler::take_turns(const HostContext& host, Tasks& tasks) {
    const std::vector<wire::DesiredVm> unguarded = unguarded_guests(host);
    std::vector<DepartingGuest> all = departing_guests(host);
    for (const wire::DesiredVm& vm : unguarded)
        all.push_back({&vm, vm.shutdown_timeout + release_time});
    std::map<VmUuid, DepartingGuest> guarded;
    for (const DepartingGuest& guest : in_stop_order(std::move(all))) {
        const VmUuid& uuid = guest.vm->uuid;
        if (is_guarded(uuid))
            guarded[uuid] = guest;
        else if (guest.delay == Duration::zero() && unguarded_stops_.try_emplace(uuid).second)
            tasks.unguarded_stops.push_back(uuid);
    }
    return guarded;
}

void Reconciler::plan_stops(const HostContext& host, Tasks& tasks) {
    const Instant began = shutdown_began_.value_or(announced_at_);
    const std::map<VmUuid, DepartingGuest> guests = take_turns(host, tasks);
    Duration stay{};
    for (const auto& [uuid, guest] : guests) {
        if (guest.vm->goes_down) stay = std::max(stay, guest.delay + guest.time);
    }
    const bool is_held =
        is_lease_renewed(host.now) && is_power_off_held(desired_, machine_stop_, host);
    if (is_held) stay_ = {};  // the guests' time begins when that wait ends
    // The machine also stays through a break in the renewals, which hides the other nodes' guests.
    if (shutdown_began_ && (is_lease_renewed(host.now) || !host.leased))
        stay_.update(stay, host.now, after(began, machine_stop_.guards_share()));
    const bool is_postponed =
        is_lease_renewed(host.now) && is_reboot_postponed(desired_, machine_stop_, host);
    for (auto& [uuid, entry] : entries_) {
        LocalVm& vm = entry.vm;
        if (!vm.desired) continue;
        const DepartingGuest guest = guests.contains(uuid) ? guests.at(uuid) : DepartingGuest{};
        // A guest needs what is left of an expiring lease for its own shutdown.
        const bool has_time = is_lease_renewed(host.now) || !lease_.is_enforced ||
                              vm.desired->when_isolated == wire::WhenIsolated::keep_running;
        const Instant latest = latest_press(began, machine_stop_, guest.time);
        const Duration delay = is_postponed ? machine_stop_.guards_share() : guest.delay;
        vm.turn.update(has_time ? delay : Duration(), host.now, latest);
        if (is_postponed) vm.last_try_ended = host.now;
        if (host.now < latest &&
            (is_postponed || is_held || can_await_disks(vm, machine_stop_, host)))
            restart_time_without_disks(vm, host.now);
        const bool goes_down = vm.desired->goes_down && can_go_down(vm, host);
        set_must_stop(vm, goes_down || (shutdown_began_ && host.now >= latest), host);
    }
    stop_remaining_unguarded(host, tasks);
    if (!is_postponed) return;
    // The guests' time to leave begins when the wait ends. The guard's share ends when it did.
    machine_stop_.time_limit -= (host.now - began) / 5 * 6;
    shutdown_began_ = host.now;
}

void Reconciler::note_renewal(const wire::LeaseUpdate& lease) {
    const Duration expected = wire::remaining(last_renewal_, lease.read);
    if (std::chrono::abs(lease.left - expected) > lease_end_jitter) last_renewal_ = lease;
    // The first lease that a guard hears of may be an old one.
    if (!first_lease_at_)
        first_lease_at_ = lease.read.now;
    else if (lease.left - expected > lease_end_jitter)
        renewed_at_ = lease.read.now;
}

Duration Reconciler::unrenewed_for(Instant now) const {
    if (!first_lease_at_ || !lease_.is_enforced) return {};
    return now - std::max(renewed_at_, *first_lease_at_);
}

bool Reconciler::is_lease_renewed(Instant now) const {
    const Duration overdue_after = std::min(evacuation_timeout, last_renewal_.left / 2);
    return now < after(last_renewal_.read.now, overdue_after);
}

std::span<const wire::MigrationPeer> Reconciler::ready_peers(Instant now) const {
    if (!desired_ || !has_daemon_ || !is_lease_renewed(now)) return {};
    return desired_->peers;
}

bool Reconciler::has_shutdown_work(const HostContext& host) const {
    if (host.now < stay_.ends()) return true;
    if (owes_unguarded_stops(host.now)) return true;
    if (is_lease_renewed(host.now) && (is_reboot_postponed(desired_, machine_stop_, host) ||
                                       is_power_off_held(desired_, machine_stop_, host)))
        return true;
    const bool may_announce = host.leased && desired_->is_undecided && !desired_->vms.empty();
    if (may_announce && host.now < after(shutdown_began_.value(), wire::undecided_time_max))
        return true;
    // The vote of a host that is cut off serves nobody.
    const bool is_vote_needed = desired_ && desired_->vote_needed && is_lease_renewed(host.now);
    if (has_daemon_ && host.leased && (is_vote_needed || host.now < votes_until_)) return true;
    return std::any_of(entries_.begin(), entries_.end(),
                       [&](const auto& one) { return is_on_its_way(one.second.vm, host); });
}

bool Reconciler::is_shutdown_done(const Clocks& now) const {
    if (!shutdown_busy_at_ || has_shutdown_work(host_context(now))) return false;
    if (!desired_ || now.now >= after(*shutdown_busy_at_, shutdown_lingers)) return true;
    const bool awaits_release =
        has_daemon_ && std::ranges::any_of(desired_->vms, [](const wire::DesiredVm& vm) {
            return is_ours(vm) || vm.sharing != wire::Sharing::none;
        });
    return !awaits_release && status(now).guests == RunningVms::none;
}

}  // namespace inquest::vmguard
