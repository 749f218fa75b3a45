// What the deciding thread checks once a second: the state disk, the holder, and VMs that stay
// down.
#include "heartbeat/daemon/deciding.hpp"

namespace inquest::daemon {

void Deciding::check_health(const Clocks& clocks) {
    if (clocks.now < health_due_) return;
    health_due_ = clocks.now + std::chrono::seconds(1);
    membership_->tend(
        {.error = event_log_->record_error(), .is_pending = event_log_->is_record_overdue()});
    watchdog_.set_disk_hangs(is_disk_hanging());
    report_holder(clocks);
    if (const AgreementRunner* runner = membership_->runner()) report_outages(*runner, clocks);
}

bool Deciding::is_disk_hanging() const {
    const AgreementRunner* runner = membership_->runner();
    return runner != nullptr && event_log_->is_record_overdue() &&
           runner->disk_of(identity_.self).state == wire::StateDisk::hanging;
}

void Deciding::report_holder(const Clocks& clocks) {
    const std::string& trouble = watchdog_.holder_trouble();
    const bool is_missing = !trouble.empty();
    if (std::exchange(is_holder_missing_, is_missing) == is_missing) return;
    const std::string& self = node_.roster().name(node_.roster().self());
    report({.kind = Transition::Kind::watchdog,
            .when = clocks.now,
            .observer = self,
            .peer = self,
            .from = is_missing ? "holder" : "no-holder",
            .to = is_missing ? "no-holder" : "holder",
            .reason = is_missing ? trouble : "a new inquest-holder keeps the watchdog open"},
           clocks);
}

void Deciding::report_outages(const AgreementRunner& runner, const Clocks& clocks) {
    const agreement::Agreement& agreement = runner.agreement();
    const auto changes = outages_.follow(agreement.state(), runner.vm_view(), agreement.vm_hosts(),
                                         clocks.now, clocks.realtime / std::chrono::seconds(1),
                                         agreement.coordinator() != nobody && has_lease());
    const std::string& self = node_.roster().name(node_.roster().self());
    for (const guests::OutageWatch::Change& change : changes) {
        const bool is_down = change.kind == guests::OutageWatch::Change::Kind::down;
        report({.kind = Transition::Kind::vm,
                .when = clocks.now,
                .observer = self,
                .peer = change.node.empty() ? self : change.node,
                .from = is_down ? "none" : "down",
                .to = is_down ? "down" : "none",
                .facts = guests::vm_fact(change.vm),
                .reason = change.text},
               clocks);
    }
}

}  // namespace inquest::daemon
