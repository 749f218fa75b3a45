#include "heartbeat/daemon/node/lease_enforcer.hpp"

#include "heartbeat/agreement/self_reports.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/guests/desired_state.hpp"

#include <algorithm>
#include <utility>

namespace inquest::daemon {

void LeaseEnforcer::accept_watchdog() {
    const auto opened = watchdog_.take_opened();
    if (!opened) return;
    core_.step(read_clocks().now, *opened);
    publish_vms();
}

/// `inquest vm guard` of a running VM may have made this node its owner, although its own ledger
/// does not say so yet. `was_enrolling_` shows whether an earlier daemon may have asked for that.
void LeaseEnforcer::track_newly_guarded_vms() {
    const AgreementRunner* runner = membership_.runner();
    const bool may_own_more = was_enrolling_ == true || (runner != nullptr && runner->may_adopt());
    if (std::exchange(may_own_more_, may_own_more) != may_own_more) publish_vms();
}

/// The file changes first, then the watchdog and the guard follow. The members learn of it last.
bool LeaseEnforcer::update_arming() {
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr || !runner->agreement().is_caught_up()) return false;
    LeaseFile& file = watchdog_.lease_file();
    publish_enforcement();
    const Duration left = core_.node().lease().remaining(read_clocks().reading());
    const bool shall =
        agreement::shall_enforce_lease(runner->agreement().state(), runner->own_status(), left);
    if (shall == file.is_enforced()) return false;
    file.set_enforced(shall);
    publish_vms();
    return true;
}

void LeaseEnforcer::tick_watchdog(Instant now) {
    const AgreementRunner* runner = membership_.runner();
    if (runner != nullptr && watchdog_.follow_level(runner->agreement().state().level))
        publish_vms();
    watchdog_.consider(core_.node(), config_, armed_, now);
}

void LeaseEnforcer::save_lease_if_needed() {
    if (watchdog_.watchdog() || armed_ == Armed::yes) save_lease();
}

/// A shortened lease is in the file before any member learns of it. A condemned node on which no VM
/// runs gives up its VMs. The next daemon may not know that, so it inherits no lease.
void LeaseEnforcer::save_lease() {
    const AgreedMember* self = membership_.own_member();
    const bool gives_up =
        self != nullptr && self->condemnation && watchdog_.guests() != RunningVms::some;
    watchdog_.lease_file().write(gives_up ? LeaseEnd{}
                                          : core_.node().lease().ending(read_clocks().reading()));
    watchdog_.lease_file().write(core_.node().stopwatches());
}

void LeaseEnforcer::close_watchdog_if_safe(bool is_removed, bool has_guard) {
    const AgreementRunner* runner = membership_.runner();
    const bool owns = runner != nullptr && !is_removed &&
                      owns_any(runner->agreement().state(), core_.identity().self);
    watchdog_.leave(may_own_more_ || (owns && has_guard),
                    core_.node().lease().remaining(read_clocks().reading()));
}

void LeaseEnforcer::take_ledger_update(const LedgerView& update) {
    armed_ = update.armed ? Armed::yes : Armed::no;
    core_.step(read_clocks().now, update);
    save_lease();
    core_.arm_timer();
}

tl::expected<void, std::string> LeaseEnforcer::take_guard_status(
    const std::optional<wire::GuardStatus>& status) {
    const RunningVms before = watchdog_.guests();
    tl::expected<void, std::string> trusted;
    if (status)
        trusted = watchdog_.take_guard_report(status->guests);
    else
        watchdog_.guard_left();
    const AgreementRunner* runner = membership_.runner();
    const Identity& own = core_.identity();
    const bool outlive = status && runner != nullptr &&
                         guests::all_outlive_lease(runner->agreement().state(), *status,
                                                   {own.self, own.incarnation, own.boot_tag});
    if (status) was_enrolling_ = was_enrolling_.value_or(true) && status->is_enrolling;
    const bool has_changed = watchdog_.guests() != before || outlive != vms_outlive_lease_;
    vms_outlive_lease_ = outlive;
    if (has_changed) publish_vms();
    return trusted;
}

void LeaseEnforcer::publish_vms() {
    const bool is_enforced = watchdog_.lease_file().is_enforced();
    const bool may_own_one = may_own_more_ && watchdog_.guests() == RunningVms::none;
    const RunningVms guests = may_own_one ? RunningVms::unknown : watchdog_.guests();
    const bool needs_no_lease = !is_enforced || (vms_outlive_lease_ && guests == RunningVms::some);
    core_.step(read_clocks().now, RunningVmsUpdate{guests, needs_no_lease});
    if (watchdog_.watchdog()) save_lease();
    publish_enforcement();
    membership_.set_self_fencing(watchdog_.watchdog(), guests);
    core_.arm_timer();
}

void LeaseEnforcer::publish_enforcement() {
    membership_.set_enforcement(watchdog_.lease_file().is_enforced(), config_.watchdog.has_value());
}

wire::LeaseUpdate LeaseEnforcer::vm_lease() const {
    wire::LeaseUpdate lease = lease_without_ledger();
    const AgreedMember* self = membership_.own_member();
    if (self == nullptr ||
        !may_run_vms(*self, core_.identity().incarnation, watchdog_.terms_for_vms(*self)))
        lease.left = {};
    return lease;
}

wire::LeaseUpdate LeaseEnforcer::lease_without_ledger() const {
    wire::LeaseUpdate lease{.read = read_clocks().reading()};
    if (membership_.removed()) return lease;
    lease.left = std::min(core_.node().lease().remaining(lease.read), wire::lease_left_max);
    lease.is_enforced = watchdog_.lease_file().is_enforced();
    return lease;
}

}  // namespace inquest::daemon
