// The guard's end: the hand-over at a shutdown of the machine, and its report that it is idle.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>

namespace inquest::vmguard {
namespace {

/// A shutdown waits so long for a silent hypervisor, or for releases that find no quorum.
constexpr Duration shutdown_lingers = std::chrono::seconds(15);

/// A UPS tells the nodes within this time of each other. The owners then need this node's vote.
constexpr Duration peers_awaited = std::chrono::seconds(6);
/// `inquest vm guard` has succeeded or given up by then.
constexpr Duration offer_lasts = std::chrono::minutes(5);

/// Every step but a migration has a time limit. A QEMU that outlives them all cannot be ended.
bool is_on_its_way(const LocalVm& guest, const HostContext& host) {
    if (!guest.duty || !guest.may_run()) return false;
    const bool is_queued = guest.duty->part == wire::VmPart::leave && host.migrations > 0;
    if (is_queued || guest.pending.has(VmAction::move)) return true;
    Instant from = std::max(evicted_since(guest, host).value(), guest.wished_since);
    if (const auto* down = guest.in<phase::ShuttingDown>()) from = std::max(from, down->began);
    if (const auto* failed = guest.in<phase::MoveFailed>()) from = std::max(from, failed->when);
    return host.now < after(from, destination_awaited + shutdown_timeout(guest, host));
}

}  // namespace

bool admits_vms(const wire::DesiredState& duty) {
    if (duty.lease.left == Duration::zero()) return false;
    return std::any_of(duty.vms.begin(), duty.vms.end(), [](const wire::DesiredVm& vm) {
        return is_ours(vm) || vm.part == wire::VmPart::arrive;
    });
}

/// A silent hypervisor changes nothing: no guest begins without the answer to its hook.
bool Reconciler::is_idle() const {
    if (!duty_ || !in_touch_ || !offered_.empty()) return false;
    if (attended_ && admits_vms_) return false;
    return std::none_of(cares_.begin(), cares_.end(), [](const auto& one) {
        return one.second.guest.is_guarded() && one.second.guest.may_run();
    });
}

bool Reconciler::is_busy() const {
    return !offered_.empty() || std::any_of(cares_.begin(), cares_.end(), [](const auto& one) {
        const LocalVm& guest = one.second.guest;
        return guest.is_guarded() && (guest.is_active() || guest.is_draining());
    });
}

void Reconciler::note_offer(const Candidate& candidate, const Clocks& now) {
    if (candidate.running) offered_[candidate.name] = now.now;
}

void Reconciler::forget_offers(Instant now) {
    for (const wire::DesiredVm& vm : duty_->vms) offered_.erase(vm.name);
    std::erase_if(offered_, [&](const auto& one) { return now >= after(one.second, offer_lasts); });
}

void Reconciler::shut_down(const Clocks& now) {
    if (handing_over_) return;
    handing_over_ = shutdown_began_ = now.now;
    const auto is_foreign = [](const wire::DesiredVm& vm) {
        return vm.part == wire::VmPart::foreign;
    };
    if (duty_ && std::any_of(duty_->vms.begin(), duty_->vms.end(), is_foreign))
        votes_until_ = after(now.now, peers_awaited);
    next_ = now.now;
}

bool Reconciler::is_handing_over(const HostContext& host) const {
    if (attended_ && host.leased && (duty_->vote_needed || host.now < votes_until_)) return true;
    return std::any_of(cares_.begin(), cares_.end(),
                       [&](const auto& one) { return is_on_its_way(one.second.guest, host); });
}

bool Reconciler::has_handed_over(const Clocks& now) const {
    if (!handing_over_ || is_handing_over(host_context(now))) return false;
    if (!duty_ || now.now >= after(*handing_over_, shutdown_lingers)) return true;
    const bool awaits_release =
        attended_ && std::any_of(duty_->vms.begin(), duty_->vms.end(), is_ours);
    return !awaits_release && presence(now).guests == RunningVms::none;
}

}  // namespace inquest::vmguard
