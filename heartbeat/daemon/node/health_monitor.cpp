#include "heartbeat/daemon/node/health_monitor.hpp"

#include "heartbeat/core/settings/event_facts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace inquest::daemon {

void HealthMonitor::check(const Clocks& clocks) {
    report_storage(clocks);
    history_.take(events_.take_recent(), exchange_.failed_parts(), clocks);
    measure_downtime(clocks);
    history_.exchange(clocks);
    if (clocks.now < health_due_) return;
    health_due_ = clocks.now + std::chrono::seconds(1);
    membership_.tick(
        {.error = event_log_.record_error(), .is_pending = event_log_.is_record_overdue()});
    watchdog_.set_disk_hangs(is_disk_hanging());
    report_holder(clocks);
    if (const AgreementRunner* runner = membership_.runner()) report_outages(*runner, clocks);
    exchange_.tick(events_.count());
}

bool HealthMonitor::is_disk_hanging() const {
    const AgreementRunner* runner = membership_.runner();
    return runner != nullptr && event_log_.is_record_overdue() &&
           runner->disk_of(core_.identity().self).state == wire::StateDisk::hanging;
}

/// A node whose VM storage does not respond is degraded, however good its heartbeats are.
void HealthMonitor::report_storage(const Clocks& clocks) {
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr) return;
    // A host that has lost its storage may be condemned and fenced between two looks.
    const auto condemned = std::ranges::count_if(
        runner->agreement().state().members,
        [](const AgreedMember& member) { return member.condemnation.has_value(); });
    if (std::exchange(condemned_, condemned) == condemned && clocks.now < storage_due_) return;
    storage_due_ = clocks.now + std::chrono::seconds(1);
    report_findings(*runner, clocks);
    const placement::Hosts hosts = runner->agreement().vm_hosts();
    report_services(*runner, hosts, clocks);
    downtime_.take_unreachable(hosts);
    const auto changes =
        storage_.update_from(runner->agreement().state(), runner->vm_view(), clocks.now, hosts);
    for (const guests::StorageWatch::Change& change : changes) {
        const auto position = core_.node().roster().index_of(change.node);
        const Verdict heard = position ? core_.node().shown_verdict(*position) : Verdict::unknown;
        if (heard != Verdict::alive && heard != Verdict::degraded) continue;
        const bool over = change.error.empty();
        events_.report(
            {.kind = Transition::Kind::verdict,
             .when = clocks.now,
             .observer = core_.name(),
             .peer = change.node,
             .path = "",
             .from = std::string(word(over ? Verdict::degraded : heard)),
             .to = std::string(word(over ? heard : Verdict::degraded)),
             .facts = over ? "storage=answers" : "storage=silent",
             .reason = over ? "no VM there waits for its storage any more" : change.error},
            clocks);
    }
}

void HealthMonitor::report_findings(const AgreementRunner& runner, const Clocks& clocks) {
    for (const guests::FindingWatch::Change& change :
         findings_.update_from(runner.agreement().state(), runner.vm_view(), clocks.now)) {
        const bool over = change.text.empty();
        events_.report(
            {.kind = Transition::Kind::vm,
             .when = clocks.now,
             .observer = core_.name(),
             .peer = change.node,
             .from = std::string(over ? change.kind : "none"),
             .to = std::string(over ? "none" : change.kind),
             .facts = fact_text("vm", change.vm),
             .reason = over ? fmt::format("{}: the finding {} has cleared", change.vm, change.kind)
                            : change.text},
            clocks);
    }
}

void HealthMonitor::report_services(const AgreementRunner& runner, const placement::Hosts& hosts,
                                    const Clocks& clocks) {
    for (const guests::ServiceWatch::Change& change :
         services_.update_from(runner.agreement().state(), hosts, clocks.now,
                               clocks.realtime / std::chrono::seconds(1))) {
        events_.report(
            {.kind = Transition::Kind::vm,
             .when = clocks.now,
             .observer = core_.name(),
             .peer = change.node,
             .from = std::string(change.is_over ? change.kind : "none"),
             .to = std::string(change.is_over ? "none" : change.kind),
             .facts = change.kind == "started-early" ? fact_text("vm", change.subject) : "",
             .reason = change.text},
            clocks);
    }
}

void HealthMonitor::measure_downtime(const Clocks& clocks) {
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr || clocks.now < downtime_due_) return;
    const ClusterState& state = runner->agreement().state();
    downtime_due_ = clocks.now + std::chrono::milliseconds(50 + state.vms.list.size());
    const Node& node = core_.node();
    if (!node.is_quorate() || !core_.has_lease() || runner->agreement().ledger().is_behind())
        return;
    const auto last_beat = [&](MemberId member) {
        const auto index = node.roster().index_of(member);
        return index && *index != node.roster().self() ? node.last_beat(*index) : std::nullopt;
    };
    const auto changes = downtime_.update_from(state, runner->vm_view(), last_beat, clocks.now);
    for (const auto& change : changes) events_.report_downtime(change, clocks);
    history_.survey(downtime_, changes, clocks);
}

void HealthMonitor::report_holder(const Clocks& clocks) {
    const auto& error = watchdog_.holder_error();
    const bool is_missing = error.has_value();
    if (std::exchange(is_holder_missing_, is_missing) == is_missing) return;
    const std::string& self = core_.name();
    events_.report({.kind = Transition::Kind::watchdog,
                    .when = clocks.now,
                    .observer = self,
                    .peer = self,
                    .from = is_missing ? "holder" : "no-holder",
                    .to = is_missing ? "no-holder" : "holder",
                    .reason = error.value_or("a new inquest-holder keeps the watchdog open")},
                   clocks);
}

void HealthMonitor::report_outages(const AgreementRunner& runner, const Clocks& clocks) {
    const agreement::Agreement& agreement = runner.agreement();
    const auto changes =
        outages_.update_from(agreement.state(), runner.vm_view(), agreement.vm_hosts(), clocks.now,
                             clocks.realtime / std::chrono::seconds(1),
                             agreement.coordinator() != no_member_id && core_.has_lease());
    downtime_.excuse(outages_.in_start_order(), clocks.now);
    const std::string& self = core_.name();
    for (const guests::OutageWatch::Change& change : changes) {
        const bool is_down = change.kind == guests::OutageWatch::Change::Kind::down;
        events_.report({.kind = Transition::Kind::vm,
                        .when = clocks.now,
                        .observer = self,
                        .peer = change.node.empty() ? self : change.node,
                        .from = is_down ? "none" : "down",
                        .to = is_down ? "down" : "none",
                        .facts = fact_text("vm", change.vm),
                        .reason = change.text},
                       clocks);
    }
}

}  // namespace inquest::daemon
