#include "tests/sim/world/guard_line.hpp"

#include "heartbeat/guests/migration_paths.hpp"
#include "heartbeat/guests/restart_budget.hpp"
#include "heartbeat/guests/service_report.hpp"
#include "heartbeat/guests/shutdown_report.hpp"
#include "heartbeat/guests/unguarded_runs.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

using namespace std::chrono_literals;

GuardLine::GuardLine(guests::ThisBoot here, guests::VmReports::Requests requests, Links links,
                     Instant silent_until)
    : here_(here),
      reports_(here, std::move(requests)),
      links_(links),
      silent_until_(silent_until) {}

void GuardLine::exchange(Moment now, Guard& guard, const agreement::Agreement& agreement,
                         const Leases& leases, const fencing::Unfencing& access,
                         Duration realtime) {
    const wire::LeaseUpdate& lease = leases.for_duty;
    const ClusterState& state = agreement.state();
    if (agreement.is_caught_up())
        guard.hypervisor().follow_lists(state, guests::knows_boot(state, here_));
    if (guard.has_ended() && presence_) guard_left();
    bool has_news = false;
    for (wire::GuardReport& report : guard.take_reports()) {
        if (auto* presence = std::get_if<wire::GuardStatus>(&report)) {
            presence_ = std::move(*presence);
            if (presence_->error.empty()) presence_->error = fencing::node_hold(access, state);
            has_news = true;
            reports_.take(presence_);
            pressed_index_ = 0;
        } else if (auto* preflight = std::get_if<wire::Preflight>(&report)) {
            preflight_ = std::move(*preflight);
            has_news = true;
        } else if (const auto* proposal = std::get_if<wire::DefinitionProposal>(&report)) {
            reports_.propose(*proposal);
            pressed_index_ = 0;
        } else if (const auto* wanted = std::get_if<wire::DefinitionChunkRequest>(&report)) {
            const GuardedVm* vm = agreement.is_caught_up() ? state.vms.vm(wanted->uuid) : nullptr;
            if (vm != nullptr) guard.hear(wire::piece_of(*vm, wanted->offset), now);
        }
    }
    if (has_news)
        news_ = guests::hypervisor_status(state, here_.self, presence_, &preflight_,
                                          lease.left > Duration::zero());
    if (has_news && presence_) {
        observe_uplink(guard.hypervisor(), now, lease.read.now);
        guests::add_service_report(
            state, here_.self,
            {*presence_, &preflight_, uplinks_, agreement.vm_hosts(), lease.read.now}, *news_);
        fencing::report_holds(access, state, *news_);
    }
    const bool is_due = lease.read.now >= duty_due_ || state.index != duty_index_ ||
                        lease.is_enforced != told_enforced_;
    if (!is_due || !presence_) return;
    duty_due_ = lease.read.now + std::clamp<Duration>(state.timing.lease / 8, 100ms, 1s);
    duty_index_ = state.index;
    told_enforced_ = lease.is_enforced;
    if (agreement.is_caught_up() && lease.left > Duration::zero()) silent_until_ = {};
    const bool may_tell = lease.read.now >= silent_until_;
    if (agreement.is_caught_up() && may_tell)
        return send_duty(now, guard, agreement, lease, access, realtime);
    if (may_tell || leases.bare.left > Duration::zero() || !lease.is_enforced)
        guard.hear(leases.bare, now);
}

void GuardLine::observe_uplink(const Hypervisor& hypervisor, Moment now, Instant local) {
    using State = guests::Uplink::State;
    // inquestd sees at once that a bridge has gone, long before the guard examines the node.
    // The world's guests keep their network then, until the uplink goes too.
    const bool is_lost = hypervisor.uplink_outage().has(now);
    if (!hypervisor.has_bridge && !is_lost) return uplinks_.update({}, local);
    if (hypervisor.has_bridge && links_.bond.has_carrier && !links_.bond.has_uplink)
        return uplinks_.update({{"br0", judge_silent_bond(local)}}, local);
    port_evidence_ = {};
    uplinks_.update({{"br0",
                      {.state = is_lost ? State::lost : State::good,
                       .why = is_lost ? "no carrier" : "",
                       .is_closed = is_lost}}},
                    local);
}

/// The kernel shows nothing wrong, so the daemon has only the heartbeats and the port's traffic.
guests::Uplink GuardLine::judge_silent_bond(Instant local) {
    const BondState& bond = links_.bond;
    const Roster& roster = links_.node.roster();
    const auto silence = guests::own_silence(bond.path.value, links_.node.matrix(), roster, local);
    if (silence == guests::OwnSilence::none || silence == guests::OwnSilence::unclear) {
        port_evidence_ = {};
        return {.state = guests::Uplink::State::good,
                .is_unproven = silence == guests::OwnSilence::unclear};
    }
    return port_evidence_.judge(
        {.path = roster.path_name(bond.path.value), .port = "bond0", .is_bond = true},
        {.is_listening = true,
         .has_frames = bond.receives,
         .has_asked = true,
         .hears_peers = bond.receives},
        local);
}

void GuardLine::send_duty(Moment now, Guard& guard, const agreement::Agreement& agreement,
                          const wire::LeaseUpdate& lease, const fencing::Unfencing& access,
                          Duration realtime) {
    wire::DesiredState duty =
        guests::desired_state_of(agreement.state(), here_, digests_, agreement.vm_hosts());
    if (std::ranges::count(duty.vms, wire::VmGoal::leave, &wire::DesiredVm::goal) > 0) {
        duty_due_ = std::min(duty_due_, lease.read.now + 200ms);
        const auto facts = [&](PathId path, MemberId peer) {
            return guests::PathFacts{
                .loses_large_frames = links_.sizes.state(path, peer) == FullSize::lost,
                .outbound_loss = links_.sizes.outbound_loss(path, peer)};
        };
        guests::add_migration_paths(agreement.state(), links_.node.report(lease.read.now), facts,
                                    duty);
    }
    duty.lease = lease;
    duty.disk_report = view_.disk_report_for(here_.self, lease.read.now);
    duty.vote_needed = duty.vote_needed ||
                       view_.is_another_stopping(here_.self, agreement.vm_hosts(), lease.read.now);
    guests::mark_ended_guests(agreement.state(), view_, lease.read.now, duty);
    reports_.acknowledge_failures(duty);
    fencing::bar_held_starts(access, agreement.state(), duty);
    guests::mark_spent_restarts(agreement.state(), realtime / 1s, duty);
    guests::mark_lost_uplinks(preflight_, uplinks_, duty);
    guard.hear(duty, now);
}

void GuardLine::hear(MemberId from, const wire::DiskReport& news, Instant now) {
    if (view_.take_disk_report(from, news, now)) duty_due_ = {};
}

void GuardLine::watch_outages(const agreement::Agreement& agreement, Instant now,
                              Duration realtime) {
    if (now < outages_due_) return;
    outages_due_ = now + 1s;
    for (const guests::OutageWatch::Change& change :
         outages_.update_from(agreement.state(), view_, agreement.vm_hosts(), now, realtime / 1s)) {
        if (change.kind == guests::OutageWatch::Change::Kind::down)
            alerted_.insert(change.uuid);
        else
            alerted_.erase(change.uuid);
    }
}

void GuardLine::watch_guard(const agreement::Agreement& agreement, Instant now) {
    if (now < watch_due_) return;
    watch_due_ = now + 1s;
    reports_.watch_guard(agreement.state());
}

void GuardLine::guard_left() {
    presence_.reset();
    preflight_ = {};
    reports_.take(presence_);
    news_ = placement::HypervisorStatus{};
    duty_due_ = {};
}

std::optional<placement::HypervisorStatus> GuardLine::take_news() {
    return std::exchange(news_, std::nullopt);
}

void GuardLine::submit_pending(const agreement::Agreement& agreement, Instant now) {
    const ClusterState& state = agreement.state();
    if (std::exchange(pressed_index_, state.index) == state.index) return;
    reports_.submit_pending(state);
    reports_.submit_progress(state, now);
    reports_.evacuate(state, agreement.vm_hosts(), now);
}

}  // namespace inquest::sim
