// The guard's end: the hand-over at a shutdown of the machine, and its report that it is idle.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>

namespace inquest::vmguard {
namespace {

/// A shutdown waits so long for a silent hypervisor, or for releases that find no quorum.
constexpr Duration shutdown_lingers = std::chrono::seconds(15);

/// Every step but a migration has a time limit. A QEMU that outlives them all cannot be ended.
bool is_on_its_way(const LocalVm& guest, const Ground& ground) {
    if (!guest.duty || !guest.evicted || !guest.may_run()) return false;
    const Instant from = std::max({*guest.evicted, guest.shutdown_begun.value_or(Instant{}),
                                   guest.move_again.value_or(Instant{})});
    return guest.is_in_hand(Deed::move) ||
           ground.now < after(from, destination_awaited + shutdown_timeout(guest, ground));
}

}  // namespace

bool Reconciler::is_idle(const Clocks& now) const {
    return !attended_ && presence(now).guests == RunningVms::none;
}

void Reconciler::shut_down(const Clocks& now) {
    if (handing_over_) return;
    handing_over_ = now.now;
    next_ = now.now;
    for (auto& [uuid, care] : cares_) care.guest.evicted = now.now;
}

bool Reconciler::is_handing_over(const Ground& ground) const {
    if (attended_ && ground.leased && duty_->vote_needed) return true;
    return std::any_of(cares_.begin(), cares_.end(),
                       [&](const auto& one) { return is_on_its_way(one.second.guest, ground); });
}

bool Reconciler::has_handed_over(const Clocks& now) const {
    if (!handing_over_ || is_handing_over(ground(now))) return false;
    if (!duty_ || now.now >= after(*handing_over_, shutdown_lingers)) return true;
    const bool awaits_release =
        attended_ && std::any_of(duty_->vms.begin(), duty_->vms.end(), is_ours);
    return !awaits_release && presence(now).guests == RunningVms::none;
}

}  // namespace inquest::vmguard
