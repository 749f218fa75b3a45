// A machine's guard and watchdog, as its daemon deals with them. This is
// heartbeat/daemon/node/lease_enforcer.cpp in the world.
#include "heartbeat/agreement/self_reports.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/guests/shutdown_report.hpp"
#include "tests/sim/world/guard_line.hpp"
#include "tests/sim/world/host.hpp"

#include <algorithm>

namespace inquest::sim {

bool Host::runs_vms() const {
    if (power_ != Power::on || !guard_) return false;
    return !guard_->hypervisor().guests().empty() || guard_->hypervisor().has_late_writes();
}

bool Host::executes(const VmUuid& vm, Moment now) const {
    return is_up(now) && guard_ && guard_->hypervisor().executes(vm);
}

void Host::open_guard_line(Moment now) {
    card_told_ = false;
    if (!guard_) return;
    guard_->set_clock(clock_);
    guard_->daemon_starts(now);
    guard_line_ = std::make_unique<GuardLine>(
        guests::ThisBoot{papers_.self, life_.incarnation, boot_tag_},
        guests::VmReports::Requests{
            ask_,
            [this](RequestId request) { return scribe_.agreement().request_status(request); }},
        GuardLine::Links{*node_, link_rules_->sizes, bond_},
        clock_.since_boot(now) + papers_.cluster.timing.lease);
    const std::uint64_t seed =
        std::uint64_t{boot_tag_} << 32 | life_.session.value << 8 | papers_.self.value;
    storage_ = std::make_unique<fencing::StorageFencing>(papers_.self, life_.incarnation,
                                                         storage_file_, seed ^ run_);
    probes_ = std::make_unique<fencing::Probes>(papers_.self, ~seed);
    probed_index_ = 0;
}

/// The daemon sees the line to it close.
void Host::crash_guard(Moment now, Actions& out) {
    if (guard_) guard_->crash(now);
    if (guard_line_) guard_line_->guard_left();
    const RunningVms guests = guard_ && guard_->is_idle() ? RunningVms::none : RunningVms::unknown;
    if (is_member())
        node_->step(clock_.since_boot(now), RunningVmsUpdate{guests, !enforces_lease_}, out);
}

std::optional<placement::HypervisorStatus> Host::witness_report(Moment now) {
    if (guard_ || !scribe_.runs()) return std::nullopt;
    if (!stays_since_) stays_since_ = now;
    const agreement::Agreement& agreed = scribe_.agreement();
    return guests::witness_report(agreed.state(), papers_.self, agreed.vm_hosts(),
                                  {now - *stays_since_, shutdown_ == Shutdown::reboot});
}

bool Host::stops_services() const {
    return shutdown_ != Shutdown::none && (!guard_ || guard_->has_ended());
}

void Host::end_vms() {
    if (guard_) guard_->power_off();
    handed_on_ = {};
    stopwatches_handed_on_ = {};
    enforces_lease_ = true;
    storage_file_.clear();
    card_.close();
}

/// A daemon that leaves closes the watchdog only if it knows that no guest runs.
void Host::close_watchdog_if_idle() {
    if (!node_ || !guard_ || !scribe_.runs()) return;
    const bool owns = !papers_.removed && owns_any(scribe_.agreement().state(), papers_.self);
    if (guard_->is_idle() || (node_->guests() == RunningVms::none && !owns)) card_.close();
}

void Host::hand_lease_on(Moment now) {
    const Stopwatches& own = node_->stopwatches();
    if (!own.running().empty() || !stopwatches_handed_on_.running().empty())
        stopwatches_handed_on_ = own;
    handed_on_ = node_->lease().ending({clock_.since_boot(now), clock_.raw(now)});
}

bool Host::hold_watchdog(Moment now) {
    if (node_ || !card_.is_open() || !is_up(now)) return false;
    if (handed_on_.remaining({clock_.since_boot(now), clock_.raw(now)}) > Duration::zero())
        card_.feed(now);
    else if (guard_->is_idle())
        card_.close();
    else if (!enforces_lease_)
        card_.feed(now);
    return card_.fires_at() > now;
}

void Host::tick_vms(Moment now, Actions& out) {
    if (!guard_) return;
    const ClusterState& state = scribe_.agreement().state();
    const AgreedMember* self = state.founded() ? state.member(papers_.self) : nullptr;
    if (self == nullptr) return;
    if (!card_told_) open_watchdog(now, state, out);
    const Duration left = lease_remaining(now);
    const bool enforced_before = enforces_lease_;
    if (scribe_.agreement().is_caught_up())
        enforces_lease_ = agreement::shall_enforce_lease(state, own_status(), left);
    const wire::LeaseUpdate bare{{clock_.since_boot(now), clock_.raw(now)}, left, enforces_lease_};
    wire::LeaseUpdate lease = bare;
    if (!may_run_vms(*self, life_.incarnation, card_.reported())) lease.left = {};
    guard_line_->exchange(now, *guard_, scribe_.agreement(), {lease, bare}, storage_->own_access(),
                          clock_.realtime(now));
    const auto& presence = guard_line_->presence();
    RunningVms guests = presence ? presence->guests : RunningVms::unknown;
    if (guests == RunningVms::unknown && guard_->is_idle()) guests = RunningVms::none;
    const bool outlive =
        presence &&
        guests::all_outlive_lease(state, *presence, {papers_.self, life_.incarnation, boot_tag_});
    if (std::exchange(vms_outlive_lease_, outlive) != outlive || guests != node_->guests() ||
        enforces_lease_ != enforced_before)
        node_->step(lease.read.now, RunningVmsUpdate{guests, !enforces_lease_ || outlive}, out);
}

/// The daemon opens it only when it may feed it.
void Host::open_watchdog(Moment now, const ClusterState& state, Actions& out) {
    const bool holds_lease = node_->lease().remaining(node_->latest_reading()) > Duration::zero();
    if (!card_.is_open() && !(state.armed == Armed::yes && holds_lease)) return;
    const Duration timeout = device_timeout(state.timing.watchdog, reset_time_default);
    if (!card_.is_open()) card_.open(now, timeout);
    node_->step(clock_.since_boot(now),
                WatchdogOpened{feed_interval(timeout), card_.reported()->reset_within}, out);
    card_told_ = true;
}

fencing::Steps Host::step_storage(Moment now) {
    const agreement::Agreement& agreement = scribe_.agreement();
    if (agreement.state().devices.empty()) return {};
    const Instant local = clock_.since_boot(now);
    fencing::Steps steps = storage_->step(
        {.state = agreement.state(),
         .now = local,
         .has_recent_read_barrier = agreement.has_recent_read_barrier(local),
         .has_coordinator = agreement.coordinator() != no_member_id && agreement.is_caught_up(),
         .has_lease = lease_remaining(now) > Duration::zero(),
         .guests = node_->guests(),
         .has_only_own_vms = guard_line_->has_only_own_vms(agreement.state()),
         .reachability = agreement.reachability(),
         .wall_seconds = clock_.realtime(now) / std::chrono::seconds(1)});
    storage_file_ = storage_->own_access().saved();
    return steps;
}

std::vector<agreement::PowerQuery> Host::due_probes(Moment now) {
    const ClusterState& state = scribe_.agreement().state();
    const Instant local = clock_.since_boot(now);
    if (std::exchange(probed_index_, state.index) != state.index)
        probes_->update_from(state, local);
    return probes_->due(local);
}

FormerMachine Host::change_machine(Moment now, MachineId machine) {
    machine_ = machine;
    if (!guard_) return {};
    // Its daemon hears no member any more, and feeds the watchdog until the lease ends.
    const Duration left = is_member() ? lease_remaining(now) : Duration::zero();
    if (card_.is_open() && left > Duration::zero())
        card_.feed(clock_.when(clock_.since_boot(now) + left));
    if (!enforces_lease_) card_.close();
    FormerMachine former{.guard = std::exchange(guard_, std::make_unique<Guard>()),
                         .paused_until = paused_until_,
                         .ends_at = power_ == Power::on ? card_.fires_at() : now};
    former.guard->daemon_ends();
    return former;
}

}  // namespace inquest::sim
