// The guard's end: the hand-over at a shutdown of the machine, and its report that it is idle.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>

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

/// Every step but a migration has a time limit. A QEMU that outlives them all cannot be ended.
bool is_on_its_way(const LocalVm& vm, const HostContext& host) {
    if (!vm.desired || !vm.might_be_active()) return false;
    const bool is_queued = vm.desired->goal == wire::VmGoal::leave && host.migrations > 0;
    if (is_queued || vm.pending.has(VmAction::move)) return true;
    Instant from = std::max(evicted_since(vm, host).value(), vm.desired_since);
    if (const auto* down = vm.in<phase::ShuttingDown>()) from = std::max(from, down->began);
    if (const auto* failed = vm.in<phase::MoveFailed>()) from = std::max(from, failed->when);
    if (vm.desired->move.destination != wire::DestinationState::ready)
        from = std::max(from, vm.destination_was_ready);
    // The move may wait this long for a co-owner.
    if (vm.is_shared() && vm.desired->goal == wire::VmGoal::leave && !host.ready_peers.empty() &&
        !vm.in<phase::ShuttingDown>() && !vm.in<phase::PoweringOff>())
        from = std::max(from, after(*host.shutdown_began, vm.desired->move.timeout));
    const Duration wait =
        vm.in<phase::ShuttingDown>() ? evacuation_timeout : evacuation_timeout_max;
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

void Reconciler::shut_down(const Clocks& now) {
    if (shutdown_busy_at_) return;
    shutdown_busy_at_ = shutdown_began_ = now.now;
    const auto is_foreign = [](const wire::DesiredVm& vm) {
        return vm.goal == wire::VmGoal::foreign;
    };
    if (desired_ && std::any_of(desired_->vms.begin(), desired_->vms.end(), is_foreign))
        votes_until_ = after(now.now, peers_awaited);
    next_ = now.now;
}

void Reconciler::note_renewal(const wire::LeaseUpdate& lease) {
    const Duration expected = wire::remaining(last_renewal_, lease.read);
    if (std::chrono::abs(lease.left - expected) > lease_end_jitter) last_renewal_ = lease;
}

std::span<const wire::MigrationPeer> Reconciler::ready_peers(Instant now) const {
    const Duration overdue_after = std::min(evacuation_timeout, last_renewal_.left / 2);
    if (!desired_ || !has_daemon_ || now >= after(last_renewal_.read.now, overdue_after)) return {};
    return desired_->peers;
}

bool Reconciler::has_shutdown_work(const HostContext& host) const {
    if (has_daemon_ && host.leased && (desired_->vote_needed || host.now < votes_until_))
        return true;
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
