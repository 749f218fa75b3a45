#include "heartbeat/daemon/actors/fencing.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/local_socket.hpp"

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

/// A device that does not answer a probe within this time is not ready.
constexpr Duration probe_time = std::chrono::seconds(20);

/// The time limit of the alert program.
constexpr Duration notice_time = std::chrono::seconds(10);
constexpr std::ptrdiff_t notices_max = 16;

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
    timer_.on_ring([this] { give_up_late_ones(); });
}

std::optional<std::string> Fencing::objection_to(const FenceDevice& device, MemberId target) const {
    const auto objection = config::objection_to(device, target, state_);
    return objection ? std::optional(objection->line()) : std::nullopt;
}

bool Fencing::connect() {
    if (line_) return true;
    Descriptor fd = service::connected_socket(socket_);
    if (fd.get() < 0) {
        connection_error_ =
            fmt::format("inquest-fenced is not listening on {}: start it", socket_.string());
        return false;
    }
    connection_error_.reset();
    line_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd.release());
    wait_for_answer();
    return true;
}

void Fencing::ask(const agreement::FenceRequest& order) {
    journal_.log(Level::notice,
                 fmt::format("fence: asking {} to fence {}{}", order.device.name, order.node,
                             order.check_first ? " (checking status first)" : ""));
    this->order(
        {.id = order.id,
         .gives_up = read_clocks().now + order.device.timeout + fence_answer_time / 2,
         .device = order.device.name,
         .node = order.node,
         .objection = objection_to(order.device, order.target)},
        [&](wire::AgentJobId number) -> wire::AgentJob {
            return wire::FenceOff{
                .id = number,
                .call = wire::call_of(order.device, order.target, order.node),
                .check_first = order.check_first ? wire::CheckFirst::yes : wire::CheckFirst::no};
        });
}

std::uint64_t Fencing::probe(const FenceDevice& device, MemberId target, const std::string& node,
                             Probed probed) {
    const Duration timeout = std::min(device.timeout, probe_time);
    order({.id = {},
           .good = wire::AgentOutcome::ready,
           .gives_up = read_clocks().now + timeout + fence_answer_time / 2,
           .device = device.name,
           .node = node,
           .probed = std::move(probed),
           .objection = objection_to(device, target)},
          [&](wire::AgentJobId number) -> wire::AgentJob {
              wire::FenceProbe made{.id = number, .call = wire::call_of(device, target, node)};
              made.call.timeout = timeout;
              return made;
          });
    return last_number_;
}

std::uint64_t Fencing::let_in(const FenceDevice& device, MemberId self, const std::string& node,
                              Probed answered) {
    order({.id = {},
           .good = wire::AgentOutcome::done,
           .gives_up = read_clocks().now + device.timeout + fence_answer_time / 2,
           .device = device.name,
           .node = node,
           .probed = std::move(answered)},
          [&](wire::AgentJobId number) -> wire::AgentJob {
              return wire::FenceOn{.id = number, .call = wire::call_of(device, self, node)};
          });
    return last_number_;
}

std::uint64_t Fencing::cut_again(const FenceDevice& device, MemberId target,
                                 const std::string& node, Probed answered) {
    order({.id = {},
           .good = wire::AgentOutcome::off,
           .gives_up = read_clocks().now + device.timeout + fence_answer_time / 2,
           .device = device.name,
           .node = node,
           .probed = std::move(answered),
           .objection = objection_to(device, target)},
          [&](wire::AgentJobId number) -> wire::AgentJob {
              return wire::FenceOff{.id = number,
                                    .call = wire::call_of(device, target, node),
                                    .check_first = wire::CheckFirst::yes};
          });
    return last_number_;
}

void Fencing::give_up(std::uint64_t number) {
    if (waiting_.erase(number) == 0) return;
    if (line_)
        send_all(line_->native_handle(),
                 wire::to_text(wire::FenceGiveUp{wire::AgentJobId(number)}));
    arm();
}

void Fencing::notify(const std::string& program, std::vector<FenceOption> environment) {
    const auto under_way = std::count_if(waiting_.begin(), waiting_.end(), [](const auto& waits) {
        return waits.second.node.empty();
    });
    if (under_way >= notices_max)
        return journal_.log(
            Level::warning,
            fmt::format("alerts: dropped an alert: {} is busy with {} others", program, under_way));
    order({.id = {},
           .good = wire::AgentOutcome::done,
           .gives_up = read_clocks().now + notice_time + fence_answer_time / 2,
           .device = program,
           .node = "",
           .probed =
               [this, program](bool good, const std::string& why) {
                   if (!good)
                       journal_.log(Level::warning,
                                    fmt::format("alerts: delivery to {} failed: {}", program, why));
               }},
          [&](wire::AgentJobId number) -> wire::AgentJob {
              return wire::FenceNotify{.id = number,
                                       .program = program,
                                       .environment = std::move(environment),
                                       .timeout = notice_time};
          });
}

void Fencing::order(Waiting waiting, const std::function<wire::AgentJob(wire::AgentJobId)>& made) {
    const std::uint64_t number = ++last_number_;
    auto failure = waiting.objection;
    waiting_[number] = std::move(waiting);
    const std::string text = wire::to_text(made(wire::AgentJobId(number)));
    if (!failure && (!connect() || !send_all(line_->native_handle(), text)))
        failure = connection_error_.value_or("inquest-fenced is not accepting requests");
    // Post the failure: the caller is in the middle of a step.
    if (failure) asio::post(io_, [this, number, why = *failure] { settle(number, false, why); });
    arm();
}

void Fencing::drop(const agreement::FenceRequestId& id) {
    for (auto waits = waiting_.begin(); waits != waiting_.end();) {
        if (waits->second.probed || waits->second.id != id) {
            ++waits;
            continue;
        }
        if (line_)
            send_all(line_->native_handle(),
                     wire::to_text(wire::FenceGiveUp{wire::AgentJobId(waits->first)}));
        journal_.log(Level::notice, fmt::format("fence: cancelling the request to {} to fence {}",
                                                waits->second.device, waits->second.node));
        waits = waiting_.erase(waits);
    }
}

void Fencing::wait_for_answer() {
    line_->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, line = line_](boost::system::error_code error) {
                          if (error || line != line_) return;
                          hear();
                      });
}

void Fencing::hear() {
    std::vector<char> buffer(wire::fence_message_bytes_max + 1);
    const Line line = line_;
    while (line == line_) {
        const ssize_t got =
            ::recv(line->native_handle(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) return wait_for_answer();
        if (got <= 0) return lose("inquest-fenced has exited");
        const auto answer = wire::parse_agent_report(
            std::string_view(buffer.data(), static_cast<std::size_t>(got)));
        if (!answer) return lose("invalid reply from inquest-fenced: " + answer.error());
        take(*answer);
    }
}

/// inquest-fenced may already have carried out the open jobs, so a new attempt checks first.
void Fencing::lose(const std::string& why) {
    line_.reset();
    connection_error_ = why;
    journal_.log(Level::error, "fence: " + why);
    while (!waiting_.empty()) settle(waiting_.begin()->first, false, why);
}

void Fencing::take(const wire::AgentReport& answer) {
    if (answer.answer == wire::AgentOutcome::begun) return;
    const auto waits = waiting_.find(answer.id.value);
    if (waits == waiting_.end()) return;
    settle(answer.id.value, answer.answer == waits->second.good, answer.why);
}

void Fencing::settle(std::uint64_t number, bool good, const std::string& why) {
    const auto waits = waiting_.find(number);
    if (waits == waiting_.end()) return;
    const Waiting settled = std::move(waits->second);
    waiting_.erase(waits);
    arm();
    const std::string shown = wire::presentable(why, inquest::fence_why_bytes_max);
    if (settled.probed) return settled.probed(good, shown);
    journal_.log(good ? Level::notice : Level::error,
                 fmt::format("fence: {} {} {}: {}", settled.device,
                             good ? "has fenced" : "has not fenced", settled.node, shown));
    answered_({settled.id, good ? FenceStatus::done : FenceStatus::failed, good ? "" : shown,
               good && wire::power_reply_of(why) == wire::PowerReply::already_off});
}

/// inquest-fenced enforces its own time limits; this covers one that hangs or was suspended. It
/// must not run an old job when it wakes, because the node may be healthy again by then.
void Fencing::give_up_late_ones() {
    const Instant now = read_clocks().now;
    std::vector<std::uint64_t> late;
    for (const auto& [number, waits] : waiting_) {
        if (now >= waits.gives_up) late.push_back(number);
    }
    for (const std::uint64_t number : late) {
        if (line_)
            send_all(line_->native_handle(),
                     wire::to_text(wire::FenceGiveUp{wire::AgentJobId(number)}));
        settle(number, false, "inquest-fenced timed out");
    }
    arm();
}

void Fencing::arm() {
    Instant next = never;
    for (const auto& [number, waits] : waiting_) next = std::min(next, waits.gives_up);
    timer_.set(next);
}

}  // namespace inquest::daemon
