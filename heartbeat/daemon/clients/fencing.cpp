#include "heartbeat/daemon/clients/fencing.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/wire/bus/released_sentences.hpp"
#include "heartbeat/wire/local/fence_identity.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <sys/socket.h>
#include <utility>
#include <vector>

namespace inquest::daemon {
namespace {

namespace asio = boost::asio;

/// A device that does not answer a probe within this time is not ready. Its next probe gets the
/// time of an order, since every device that can give a receipt must be checked.
constexpr Duration probe_timeout = std::chrono::seconds(20);

/// By then Ceph's own timers have done the work of a Ceph action.
constexpr Duration ceph_action_timeout = std::chrono::seconds(15);

/// The time limit of the alert program.
constexpr Duration alert_timeout = std::chrono::seconds(10);
constexpr std::ptrdiff_t alerts_max = 16;
/// An alert is not repeated, and no other may follow.
constexpr Duration alert_failure_lasts = std::chrono::minutes(15);

bool send_all(int fd, const std::string& text) {
    return service::send(fd, text) == service::Sent::all;
}

}  // namespace

Fencing::Fencing(asio::io_context& io, std::filesystem::path socket, Journal& journal,
                 const ClusterState& state, Answered answered)
    : io_(io),
      socket_(std::move(socket)),
      journal_(journal),
      state_(state),
      answered_(std::move(answered)),
      timer_(io) {
    timer_.on_expiry([this] { expire_jobs(); });
}

std::optional<std::string> Fencing::config_error_of(const FenceDevice& device,
                                                    MemberId target) const {
    const auto config_error = config::config_error_of(device, target, state_);
    return config_error ? std::optional(config_error->line()) : std::nullopt;
}

bool Fencing::connect() {
    if (connection_) return true;
    Descriptor fd = service::connected_socket(socket_);
    if (fd.get() < 0) {
        connection_error_ =
            fmt::format("inquest-fenced is not listening on {}: start it", socket_.string());
        return false;
    }
    connection_error_.reset();
    connection_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd.release());
    wait_for_answer();
    return true;
}

void Fencing::ask(const agreement::FenceRequest& order) {
    journal_.log(Level::notice,
                 fmt::format("fence: asking {} to fence {}{}", order.device.name, order.node,
                             order.check_first ? " (checking status first)" : ""));
    submit({.id = order.id,
            .deadline = read_clocks().now + order.device.timeout + fence_answer_time / 2,
            .device = order.device.name,
            .node = order.node,
            .config_error = config_error_of(order.device, order.target)},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               return wire::FenceOff{
                   .id = number,
                   .call = wire::call_of(order.device, order.target, order.node),
                   .check_first = order.check_first ? wire::CheckFirst::yes : wire::CheckFirst::no,
                   .identifies = order.identifies};
           });
}

std::uint64_t Fencing::probe(const FenceDevice& device, MemberId target, const std::string& node,
                             JobDone on_done) {
    const Duration timeout = slow_probes_.contains({device.name, target})
                                 ? device.timeout
                                 : std::min(device.timeout, probe_timeout);
    on_done = [this, key = std::pair(device.name, target), done = std::move(on_done)](
                  bool answers, const wire::DeviceReply& output, Duration took) {
        if (took >= probe_timeout / 2)
            slow_probes_.insert(key);
        else if (answers)
            slow_probes_.erase(key);
        done(answers, output, took);
    };
    submit({.id = {},
            .expected = wire::AgentOutcome::ready,
            .deadline = read_clocks().now + timeout + fence_answer_time / 2,
            .device = device.name,
            .node = node,
            .on_done = std::move(on_done),
            .config_error = config_error_of(device, target)},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               wire::FenceProbe made{.id = number, .call = wire::call_of(device, target, node)};
               made.call.timeout = timeout;
               return made;
           });
    return last_number_;
}

std::uint64_t Fencing::unfence(const FenceDevice& device, MemberId self, const std::string& node,
                               JobDone answered) {
    submit({.id = {},
            .expected = wire::AgentOutcome::done,
            .deadline = read_clocks().now + device.timeout + fence_answer_time / 2,
            .device = device.name,
            .node = node,
            .on_done = std::move(answered)},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               return wire::FenceOn{.id = number, .call = wire::call_of(device, self, node)};
           });
    return last_number_;
}

std::uint64_t Fencing::refence_storage(const FenceDevice& device, MemberId target,
                                       const std::string& node, JobDone answered) {
    submit({.id = {},
            .expected = wire::AgentOutcome::off,
            .deadline = read_clocks().now + device.timeout + fence_answer_time / 2,
            .device = device.name,
            .node = node,
            .on_done = std::move(answered),
            .config_error = config_error_of(device, target)},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               return wire::FenceOff{.id = number,
                                     .call = wire::call_of(device, target, node),
                                     .check_first = wire::CheckFirst::yes};
           });
    return last_number_;
}

std::uint64_t Fencing::run_ceph_action(wire::CephAction action, const FenceDevice& device,
                                       MemberId target, const std::string& node,
                                       std::int64_t condemned_at, JobDone answered) {
    submit({.id = {},
            .expected = wire::AgentOutcome::done,
            .deadline = read_clocks().now + ceph_action_timeout + fence_answer_time / 2,
            .device = device.name,
            .node = node,
            .on_done = std::move(answered),
            .config_error = config_error_of(device, target)},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               wire::FenceCephAction made{.id = number,
                                          .call = wire::call_of(device, target, node),
                                          .action = action,
                                          .started_before = static_cast<std::uint64_t>(
                                              std::max<std::int64_t>(condemned_at, 0))};
               made.call.timeout = ceph_action_timeout;
               return made;
           });
    return last_number_;
}

void Fencing::identify(const agreement::PowerQuery& query, JobDone answered) {
    submit(
        {.id = {},
         .expected = wire::AgentOutcome::done,
         .deadline = read_clocks().now + wire::identify_timeout + fence_answer_time / 2,
         .device = query.device.name,
         .node = query.node,
         .on_done = std::move(answered)},
        [&](wire::AgentJobId number) -> wire::AgentJob {
            wire::FenceIdentify made{number, wire::call_of(query.device, query.target, query.node)};
            made.call.timeout = wire::identify_timeout;
            return made;
        });
}

void Fencing::identify_host(const std::string& node, JobDone answered) {
    submit(
        {.id = {},
         .expected = wire::AgentOutcome::done,
         .deadline = read_clocks().now + wire::identify_timeout + fence_answer_time / 2,
         .device = "",
         .node = node,
         .on_done = std::move(answered)},
        [](wire::AgentJobId number) -> wire::AgentJob { return wire::FenceIdentifyHost{number}; });
}

void Fencing::give_up(std::uint64_t number) {
    if (jobs_.erase(number) == 0) return;
    if (connection_)
        send_all(connection_->native_handle(),
                 wire::to_text(wire::FenceGiveUp{wire::AgentJobId(number)}));
    set_timer();
}

/// inquest-notifyd runs the program without a sandbox, which a mailer needs. inquest-fenced stands
/// in while that daemon is away.
void Fencing::notify(const std::string& program, std::vector<FenceOption> environment) {
    wire::FenceNotify alert{.id = wire::AgentJobId(1),
                            .program = program,
                            .environment = std::move(environment),
                            .timeout = alert_timeout};
    const Descriptor notifier = service::connected_socket(socket_.parent_path() / "notify.sock");
    if (notifier.is_open() && send_all(notifier.get(), wire::to_text(wire::AgentJob(alert))))
        return alerting_.succeed();
    const auto under_way = std::count_if(
        jobs_.begin(), jobs_.end(), [](const auto& entry) { return entry.second.node.empty(); });
    if (under_way >= alerts_max)
        return fail_alert(
            fmt::format("dropped an alert: {} is busy with {} others", program, under_way));
    submit({.id = {},
            .expected = wire::AgentOutcome::done,
            .deadline = read_clocks().now + alert_timeout + fence_answer_time / 2,
            .device = program,
            .node = "",
            .on_done =
                [this, program](bool succeeded, const wire::DeviceReply& reply, Duration) {
                    if (succeeded) return alerting_.succeed();
                    fail_alert(fmt::format("delivery to {} failed: {}", program, reply.text));
                }},
           [&](wire::AgentJobId number) -> wire::AgentJob {
               alert.id = number;
               return alert;
           });
}

void Fencing::fail_alert(const std::string& why) {
    journal_.log(Level::warning, "alerts: " + why);
    alerting_.fail(why);
    alert_failure_ends_.expires_after(alert_failure_lasts);
    alert_failure_ends_.async_wait([this](boost::system::error_code error) {
        if (!error) alerting_.succeed();
    });
}

void Fencing::submit(Job job, const std::function<wire::AgentJob(wire::AgentJobId)>& made) {
    const std::uint64_t number = ++last_number_;
    auto failure = job.config_error;
    jobs_[number] = std::move(job);
    const std::string text = wire::to_text(made(wire::AgentJobId(number)));
    if (!failure && (!connect() || !send_all(connection_->native_handle(), text)))
        failure = connection_error_.value_or("inquest-fenced is not accepting requests");
    // Post the failure: the caller is in the middle of a step.
    if (failure) asio::post(io_, [this, number, why = *failure] { finish(number, false, why); });
    set_timer();
}

void Fencing::drop(const agreement::FenceRequestId& id) {
    for (auto entry = jobs_.begin(); entry != jobs_.end();) {
        if (entry->second.on_done || entry->second.id != id) {
            ++entry;
            continue;
        }
        if (connection_)
            send_all(connection_->native_handle(),
                     wire::to_text(wire::FenceGiveUp{wire::AgentJobId(entry->first)}));
        journal_.log(Level::notice, fmt::format("fence: cancelling the request to {} to fence {}",
                                                entry->second.device, entry->second.node));
        entry = jobs_.erase(entry);
    }
}

void Fencing::wait_for_answer() {
    connection_->async_wait(asio::posix::descriptor_base::wait_read,
                            [this, connection = connection_](boost::system::error_code error) {
                                if (error || connection != connection_) return;
                                read_replies();
                            });
}

void Fencing::read_replies() {
    std::vector<char> buffer(wire::fence_message_bytes_max + 1);
    const Connection connection = connection_;
    while (connection == connection_) {
        const ssize_t got =
            ::recv(connection->native_handle(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) return wait_for_answer();
        if (got <= 0) return on_disconnect("inquest-fenced has exited");
        const auto answer = wire::parse_agent_report(
            std::string_view(buffer.data(), static_cast<std::size_t>(got)));
        if (!answer) return on_disconnect("invalid reply from inquest-fenced: " + answer.error());
        take(*answer);
    }
}

/// inquest-fenced may already have carried out the open jobs, so a new attempt checks first.
void Fencing::on_disconnect(const std::string& why) {
    connection_.reset();
    connection_error_ = why;
    journal_.log(Level::error, "fence: " + why);
    while (!jobs_.empty()) finish(jobs_.begin()->first, false, why);
}

void Fencing::take(const wire::AgentReport& answer) {
    const auto entry = jobs_.find(answer.id.value);
    if (entry == jobs_.end()) return;
    Job& job = entry->second;
    if (answer.answer == wire::AgentOutcome::begun)
        job.queued = answer.took;
    else
        finish(answer.id.value, answer.answer == job.expected, answer.why, answer.took - job.queued,
               answer.power, BmcIdentity(wire::guid_digest(answer.guid)));
}

void Fencing::finish(std::uint64_t number, bool succeeded, const std::string& why, Duration took,
                     wire::PowerReply power, BmcIdentity identity) {
    const auto entry = jobs_.find(number);
    if (entry == jobs_.end()) return;
    const Job finished = std::move(entry->second);
    jobs_.erase(entry);
    set_timer();
    const std::string shown = wire::sanitize(why, inquest::fence_why_bytes_max);
    if (finished.on_done) return finished.on_done(succeeded, {shown, power}, took);
    journal_.log(succeeded ? Level::notice : Level::error,
                 fmt::format("fence: {} {} {}: {}", finished.device,
                             succeeded ? "has fenced" : "has not fenced", finished.node, shown));
    const std::string remark = why == wire::was_on_before ? found_on_remark : "";
    answered_({finished.id, succeeded ? FenceStatus::done : FenceStatus::failed,
               succeeded ? remark : shown, succeeded && power == wire::PowerReply::already_off,
               identity});
}

/// inquest-fenced enforces its own time limits; this covers one that hangs or was suspended. It
/// must not run an old job when it wakes, because the node may be healthy again by then.
void Fencing::expire_jobs() {
    const Instant now = read_clocks().now;
    std::vector<std::uint64_t> late;
    for (const auto& [number, job] : jobs_) {
        if (now >= job.deadline) late.push_back(number);
    }
    for (const std::uint64_t number : late) {
        if (connection_)
            send_all(connection_->native_handle(),
                     wire::to_text(wire::FenceGiveUp{wire::AgentJobId(number)}));
        finish(number, false, "inquest-fenced timed out");
    }
    set_timer();
}

void Fencing::set_timer() {
    Instant next = never;
    for (const auto& [number, job] : jobs_) next = std::min(next, job.deadline);
    timer_.set(next);
}

}  // namespace inquest::daemon
