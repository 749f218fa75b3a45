#include "heartbeat/daemon/membership/fence_runner.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/wire/bus/probe_request.hpp"

#include <fmt/format.h>

#include <chrono>

namespace inquest::daemon {
namespace {

/// An older report was resent, and is not its sender's turn.
constexpr Duration new_probe_age_max = std::chrono::seconds(1);

wire::Bytes encode_probe_result(const fencing::Fenceability& seen, Instant now) {
    return wire::encode(wire::FenceDeviceReport{.device = seen.device.name,
                                                .target = seen.target,
                                                .ready = seen.ready.value_or(false),
                                                .age = now - seen.seen,
                                                .held = now - seen.since,
                                                .why = seen.why});
}

}  // namespace

FenceRunner::FenceRunner(boost::asio::io_context& io, LedgerPort& port, Journal& journal,
                         const std::filesystem::path& socket,
                         std::function<fencing::Context()> storage_context)
    : port_(port),
      journal_(journal),
      fencing_(io, socket, journal, port.state(),
               [this](const agreement::FenceResult& result) { take_result(result); }),
      probes_(port.identity().self, random_id()),
      storage_(io, fencing_, journal,
               {.self = port.identity().self,
                .incarnation = port.identity().incarnation,
                .seed = random_id(),
                .file = socket.parent_path() / "storage",
                .context = std::move(storage_context),
                .ask =
                    [this](const fencing::LedgerRequest& request) {
                        port_.submit(request.id, request.body, request.within);
                    },
                .alert = [this](const fencing::CutAlert& alert) { report_cut(alert); }}) {}

void FenceRunner::run(const agreement::FenceRequest& request) {
    storage_.take(request);
    fencing_.ask(request);
}

void FenceRunner::run(const agreement::PowerQuery& query) {
    fencing_.probe(
        query.device, query.target, query.node,
        [this, device = query.device.name, target = query.target](
            bool answers, const std::string& output, Duration) {
            port_.step(agreement::PowerResult{device, target, fencing::power_of(answers, output)});
        });
}

void FenceRunner::take_result(const agreement::FenceResult& result) {
    storage_.take(result);
    port_.step(result);
    submit_result();
    storage_.step();
}

void FenceRunner::submit_result() {
    if (open_request_ || port_.agreement().coordinator() == no_member_id) return;
    if (auto body = port_.agreement().unrecorded_result())
        port_.ask_tracked(open_request_, std::move(*body), own_request_time);
    else if (port_.agreement().needs_barrier())
        port_.ask_tracked(open_request_, NoChange{}, confirmation_lifetime);
}

void FenceRunner::plan_probes() {
    const Instant now = read_clocks().now;
    probes_.follow(port_.state(), now);
    power_history_.follow(port_.state(), now);
}

void FenceRunner::follow_devices() {
    plan_probes();
    view_.follow(port_.state());
}

void FenceRunner::run_probes() {
    for (const agreement::PowerQuery& query : probes_.due(read_clocks().now)) {
        const auto done = [this, query](bool answers, const std::string& output, Duration took) {
            // A device that was changed meanwhile gets a probe of its own.
            const FenceDevice* device = port_.state().device(query.device.name);
            if (device == nullptr || *device != query.device) return;
            if (const auto seen = probes_.take(device->name, query.target, answers, output,
                                               read_clocks().now, took))
                publish(*seen);
        };
        fencing_.probe(query.device, query.target, query.node, done);
    }
}

void FenceRunner::retry_probes() {
    probes_.retry_failed(read_clocks().now);
    port_.broadcast(bus::Kind::sight, wire::encode_probe_request(wire::ProbeRequest::retry_failed));
}

/// Once for each peer: in a large cluster its next turn may be half an hour away.
void FenceRunner::request_results(MemberId peer) {
    if (probes_.all().empty() && view_.remote_probes().empty()) return;
    if (results_requested_.insert(peer).second)
        port_.send(peer, bus::Kind::sight,
                   wire::encode_probe_request(wire::ProbeRequest::resend_results));
}

/// Up to two askers take no turns, and report every minute anyway.
void FenceRunner::resend_results(MemberId peer) {
    for (const fencing::Fenceability& one : probes_.all()) {
        if (one.ready.has_value() && one.askers.size() > 2)
            port_.send(peer, bus::Kind::sight, encode_probe_result(one, read_clocks().now));
    }
}

/// A lost report is not sent again: the next probe replaces it.
void FenceRunner::publish(const fencing::Fenceability& seen) {
    const bool ready = seen.ready.value_or(false);
    const bool has_changed = seen.since == seen.seen;
    if (has_changed && ready)
        journal_.log(Level::notice,
                     fmt::format("fence: {} is ready to fence {}", seen.device.name, seen.node));
    if (has_changed && !ready)
        journal_.log(Level::warning, fmt::format("fence: {} is not ready to fence {}: {}",
                                                 seen.device.name, seen.node, seen.why));
    port_.broadcast(bus::Kind::sight, encode_probe_result(seen, read_clocks().now));
    power_history_.take(seen.target, seen.device.name, seen.why, seen.seen);
    report_readiness();
    port_.step(DeviceProbe{port_.identity().self, seen.target, seen.device.name, ready});
    port_.step(
        agreement::PowerResult{seen.device.name, seen.target, fencing::power_of(ready, seen.why)});
}

void FenceRunner::take_report(const bus::Message& message) {
    const Instant now = read_clocks().now;
    request_results(message.sender);
    const auto request = wire::decode_probe_request(message.body);
    if (request == wire::ProbeRequest::retry_failed) return probes_.retry_failed(now);
    if (request == wire::ProbeRequest::resend_results) return resend_results(message.sender);
    const auto report = wire::decode_fence_device_report(message.body);
    if (!report) return;
    view_.take(message.sender, *report, port_.state(), now);
    if (port_.state().device(report->device) != nullptr)
        power_history_.take(report->target, report->device, report->why, now - report->age);
    if (report->ready && report->age < new_probe_age_max)
        probes_.take_peer_success(message.sender, report->device, report->target, now);
    report_readiness(report->target);
    port_.step(DeviceProbe{message.sender, report->target, report->device, report->ready});
}

void FenceRunner::report_readiness(MemberId only) {
    const auto changes = view_.judge(port_.state(), probes_.all(), read_clocks().now, only);
    for (const fencing::FenceView::Change& change : changes) {
        Transition event = port_.transition(Transition::Kind::fencing);
        event.peer = change.node;
        event.from = word(change.from);
        event.to = word(change.to);
        if (change.to != FenceReadiness::ready) event.reason = change.why;
        port_.report(event);
    }
}

void FenceRunner::report_cut(const fencing::CutAlert& alert) {
    Transition event = port_.transition(Transition::Kind::fencing);
    event.peer = alert.node;
    event.from = alert.from;
    event.to = alert.to;
    event.reason = alert.reason;
    port_.report(event);
}

}  // namespace inquest::daemon
