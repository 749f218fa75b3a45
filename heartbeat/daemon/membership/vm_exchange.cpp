#include "heartbeat/daemon/membership/vm_exchange.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/fencing/vm_holds.hpp"
#include "heartbeat/guests/service_report.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

namespace inquest::daemon {

VmExchange::VmExchange(LedgerPort& port)
    : port_(port),
      reports_(
          {port.identity().self, port.identity().incarnation, port.identity().boot_tag},
          {.ask =
               [this](ClusterEntry::Body body) {
                   return port_.ask(std::move(body), own_request_time);
               },
           .progress =
               [this](RequestId request) { return port_.agreement().request_status(request); }}) {}

void VmExchange::take(GuardReports guard, const fencing::Unfencing& access) {
    const std::optional<wire::GuardStatus>& status = guard.status;
    guard_heard_at_ = read_clocks().now;
    const MemberId self = port_.identity().self;
    placement::HypervisorStatus report =
        guests::hypervisor_status(port_.state(), self, status, guard.preflight, guard.is_leased);
    if (status) {
        const placement::Hosts hosts = port_.agreement().vm_hosts();
        guests::add_service_report(
            port_.state(), self, {*status, guard.preflight, *guard.uplinks, hosts, guard_heard_at_},
            report);
        fencing::report_holds(access, port_.state(), report);
    }
    port_.step(report);
    reports_.take(status);
    reports_.submit_pending(port_.state());
    reports_.submit_progress(port_.state(), read_clocks().now);
    reports_.evacuate(port_.state(), port_.agreement().vm_hosts(), read_clocks().now);
    publish(status ? status->disk_report : wire::DiskReport());
}

/// A lost report is not sent again: the guard's next status replaces it a second later.
void VmExchange::publish(const wire::DiskReport& disks) {
    const wire::HypervisorReport report = filter_.filter(reports_.status(), read_clocks().now);
    vm_view_.take(port_.identity().self, report, read_clocks().now);
    vm_view_.take_disk_report(port_.identity().self, disks, read_clocks().now);
    std::vector<wire::Bytes> bodies = wire::encode(report);
    for (wire::Bytes& body : wire::encode(disks)) bodies.push_back(std::move(body));
    for (const wire::Bytes& body : bodies) {
        port_.broadcast(bus::Kind::guests, body);
    }
}

bool VmExchange::take(const bus::Message& message) {
    backlog_.note_awake(read_clocks().now);
    if (backlog_.is_draining()) return false;
    const auto report = wire::decode_hypervisor_report(message.body);
    if (report) vm_view_.take(message.sender, *report, read_clocks().now);
    const auto disks = wire::decode_disk_report(message.body);
    return disks && vm_view_.take_disk_report(message.sender, *disks, read_clocks().now);
}

void VmExchange::propose(const wire::DefinitionProposal& proposal) {
    reports_.propose(proposal);
    reports_.submit_pending(port_.state());
}

/// A guard reports each second. An owner without one says so, and `vm list` can name the cause.
void VmExchange::report_missing_guard() {
    const Instant now = read_clocks().now;
    backlog_.note_awake(now);
    reports_.watch_guard(port_.state());
    if (now - guard_heard_at_ < std::chrono::seconds(3)) return;
    if (!owns_any(port_.state(), port_.identity().self)) return;
    const bool is_absent = reports_.status().error_kind == wire::HostError::no_guard;
    const wire::HypervisorReport report{
        .incarnation = port_.identity().incarnation,
        .error = is_absent ? wire::guard_absent : wire::guard_silent,
        .error_kind = is_absent ? wire::HostError::no_guard : wire::HostError::silent_guard};
    vm_view_.take(port_.identity().self, report, now);
    const wire::Bytes body = wire::encode(report).front();
    port_.broadcast(bus::Kind::guests, body);
}

void VmExchange::track_adoption(RequestId request, const ClusterEntry::Body& body) {
    const auto* guarded = std::get_if<VmGuarded>(&body);
    if (guarded == nullptr || !guarded->running) return;
    if (!may_adopt()) adoptions_.clear();
    adoptions_.push_back(request);
}

bool VmExchange::may_adopt() const {
    using Stage = agreement::RequestStatus::Stage;
    return std::any_of(adoptions_.begin(), adoptions_.end(), [&](RequestId request) {
        const auto progress = port_.agreement().request_status(request);
        return progress && (progress->stage == Stage::waiting ||
                            (progress->stage == Stage::expired && progress->was_sent));
    });
}

}  // namespace inquest::daemon
