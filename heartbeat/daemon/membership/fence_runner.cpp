#include "heartbeat/daemon/membership/fence_runner.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/wire/bus/probe_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>

namespace inquest::daemon {
namespace {

/// An older report was resent, and is not its sender's turn.
constexpr Duration new_probe_age_max = std::chrono::seconds(1);
constexpr Duration results_request_pause = std::chrono::seconds(30);
/// A node that has a watchdog reports it within this time after `arm` or its admission.
constexpr Duration watchdog_report_time = std::chrono::seconds(30);

wire::Bytes encode_probe_result(const fencing::Fenceability& seen, Instant now) {
    return wire::encode(wire::FenceDeviceReport{.device = seen.device.name,
                                                .target = seen.target,
                                                .ready = seen.ready.value_or(false),
                                                .age = now - seen.seen,
                                                .held = now - seen.since,
                                                .why = seen.why,
                                                .power = seen.power});
}

}  // namespace

FenceRunner::FenceRunner(boost::asio::io_context& io, LedgerPort& port, Journal& journal,
                         const std::filesystem::path& socket,
                         std::function<fencing::Context()> storage_context)
    : port_(port),
      journal_(journal),
      fencing_(io, socket, journal, port.state(),
               [this](const agreement::FenceResult& result) { take_result(result); }),
      ceph_actions_(io, socket, journal, port.state(), {}),
      identities_(io, socket, journal, port.state()),
      probes_(port.identity().self, random_id()),
      storage_(io, fencing_, ceph_actions_, journal,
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
    fencing_.probe(query.device, query.target, query.node,
                   [this, query](bool answers, const wire::DeviceReply& output, Duration) {
                       port_.step(agreement::PowerResult{
                           query.device.name, query.target,
                           fencing::power_of(answers && is_current(query.device), output)});
                   });
}

bool FenceRunner::is_current(const FenceDevice& device) const {
    const FenceDevice* agreed = port_.state().device(device.name);
    return agreed != nullptr && *agreed == device;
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
    probes_.update_from(port_.state(), now);
    power_history_.update_from(port_.state(), now);
    for (const AgreedMember& member : port_.state().members) {
        if (port_.state().armed == Armed::yes && !member.self_fencing &&
            std::ranges::any_of(member.fence.levels, has_self_fencing))
            watchdog_missing_since_.try_emplace(member.id, now);
        else
            watchdog_missing_since_.erase(member.id);
    }
}

void FenceRunner::follow_devices() {
    plan_probes();
    view_.update_from(port_.state());
}

void FenceRunner::run_probes() {
    const Instant now = read_clocks().now;
    for (const agreement::PowerQuery& query : probes_.due(now)) start_probe(query, 1);
    repeat_requests(now);
    identities_.read_own_if_due(port_.identity().self, [this](BmcIdentity identity) {
        port_.step(agreement::OwnBmc{identity});
    });
}

void FenceRunner::start_probe(const agreement::PowerQuery& query, int repeats_left) {
    const Instant began = read_clocks().now;
    const auto done = [this, query, began, repeats_left](
                          bool answers, const wire::DeviceReply& output, Duration took) {
        // A device that was changed meanwhile gets a probe of its own.
        if (!is_current(query.device)) return;
        // It may have begun before the repair, and `arm` would take its failure for the retry's.
        if (!answers && began < retry_requested_ && repeats_left > 0) {
            start_probe(query, repeats_left - 1);
            return;
        }
        take_probe(query, answers, output, took, {});
    };
    fencing_.probe(query.device, query.target, query.node, done);
}

void FenceRunner::take_probe(const agreement::PowerQuery& query, bool answers,
                             const wire::DeviceReply& output, Duration took, BmcIdentity identity) {
    const auto seen =
        probes_.take(query.device.name, query.target, answers, output, read_clocks().now, took);
    // A preempted probe has no result to publish, but may bring an identity.
    if (!seen && answers) return;
    if (seen) publish(*seen);
    port_.step(agreement::PowerResult{query.device.name, query.target,
                                      fencing::power_of(answers, output), identity});
    if (answers) identify_if_due(query);
}

/// The identity goes out with a second probe, because the power state of the first is old by then.
void FenceRunner::identify_if_due(const agreement::PowerQuery& query) {
    const auto subject = identities_.subject_of(query);
    identities_.read_if_due(query, [this, query, subject](BmcIdentity identity) {
        const auto done = [this, query, subject, identity](
                              bool answers, const wire::DeviceReply& output, Duration took) {
            const bool is_valid = identities_.subject_of(query) == subject;
            if (is_current(query.device))
                take_probe(query, answers, output, took, is_valid ? identity : BmcIdentity{});
        };
        if (is_current(query.device)) fencing_.probe(query.device, query.target, query.node, done);
    });
}

void FenceRunner::retry_own_probes(Instant now) {
    retry_requested_ = now;
    probes_.retry_failed(now);
}

void FenceRunner::retry_probes() {
    retry_own_probes(read_clocks().now);
    probes_.repeat_all(read_clocks().now);
    port_.broadcast(bus::Kind::sight, wire::encode_probe_request(wire::ProbeRequest::retry_failed));
}

/// Once for each peer: in a large cluster its next turn may be half an hour away.
void FenceRunner::request_results(MemberId peer) {
    if (probes_.all().empty() && view_.remote_probes().empty()) return;
    if (results_requested_.try_emplace(peer, read_clocks().now).second)
        port_.send(peer, bus::Kind::sight,
                   wire::encode_probe_request(wire::ProbeRequest::resend_results));
}

/// A request or its answers may have been lost.
void FenceRunner::repeat_requests(Instant now) {
    for (auto& [peer, requested] : results_requested_) {
        if (now - requested < results_request_pause) continue;
        requested = now;
        if (port_.state().member(peer) != nullptr && lacks_results_of(peer))
            port_.send(peer, bus::Kind::sight,
                       wire::encode_probe_request(wire::ProbeRequest::resend_results));
    }
}

bool FenceRunner::lacks_results_of(MemberId peer) const {
    fencing::Probes planned(peer, 1);
    planned.update_from(port_.state(), Instant{});
    return std::ranges::count(view_.remote_probes(), peer, &fencing::FenceView::RemoteProbe::by) <
           std::ssize(planned.all());
}

void FenceRunner::resend_results(MemberId peer) {
    for (const fencing::Fenceability& one : probes_.all()) {
        if (one.ready.has_value())
            port_.send(peer, bus::Kind::sight, encode_probe_result(one, read_clocks().now));
    }
}

/// A lost report is sent again only on request.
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
    power_history_.take(seen.target, seen.device.name, seen.power, seen.seen);
    for (const AgreedMember& member : port_.state().members) report_readiness(member.id);
    port_.step(DeviceProbe{port_.identity().self, seen.target, seen.device.name, ready});
}

void FenceRunner::take_report(const bus::Message& message) {
    const Instant now = read_clocks().now;
    request_results(message.sender);
    const auto request = wire::decode_probe_request(message.body);
    if (request == wire::ProbeRequest::retry_failed) retry_own_probes(now);
    // The sender of a retry may have missed the report that a device works again.
    if (request == wire::ProbeRequest::retry_failed ||
        request == wire::ProbeRequest::resend_results)
        return resend_results(message.sender);
    const auto report = wire::decode_fence_device_report(message.body);
    if (!report) return;
    view_.take(message.sender, *report, port_.state(), now);
    if (port_.state().device(report->device) != nullptr)
        power_history_.take(report->target, report->device, report->power, now - report->age);
    if (report->ready && report->age < new_probe_age_max)
        probes_.take_peer_success(message.sender, report->device, report->target, now);
    report_readiness(report->target);
    port_.step(DeviceProbe{message.sender, report->target, report->device, report->ready});
}

/// True if a device fails and the member's watchdog may yet be reported. The next probe judges it.
bool FenceRunner::awaits_watchdog(MemberId member, Instant now) const {
    const auto missing = watchdog_missing_since_.find(member);
    if (missing == watchdog_missing_since_.end() || now - missing->second >= watchdog_report_time)
        return false;
    const auto fails = [&](const auto& one) { return one.target == member && one.ready == false; };
    return std::ranges::any_of(probes_.all(), fails) ||
           std::ranges::any_of(view_.remote_probes(), fails);
}

void FenceRunner::report_readiness(MemberId member) {
    const Instant now = read_clocks().now;
    if (awaits_watchdog(member, now)) return;
    const auto changes = view_.judge(port_.state(), probes_.all(), now, member);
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
