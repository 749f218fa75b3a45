#include "heartbeat/notifyd/daemon_client.hpp"

#include "heartbeat/service/local_socket.hpp"
#include "heartbeat/wire/local/reply_pieces.hpp"

#include <algorithm>
#include <chrono>
#include <poll.h>
#include <sys/socket.h>
#include <utility>

namespace inquest::notify {
namespace {

using namespace std::chrono_literals;

constexpr auto answer_timeout = 5s;

bool is_readable(const Descriptor& socket, Duration timeout) {
    pollfd ready{.fd = socket.get(), .events = POLLIN};
    return socket.is_open() && ::poll(&ready, 1, static_cast<int>(timeout / 1ms)) == 1;
}

wire::Request events_request(reboot_reason::Wall since, wire::Follow follow) {
    const Duration back = std::clamp<Duration>(wall_now() - since + 1s, 1s, wire::since_max);
    return {.verb = wire::Verb::events,
            .since = std::chrono::floor<std::chrono::milliseconds>(back),
            .follow = follow};
}

}  // namespace

reboot_reason::Wall wall_now() {
    return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
}

std::optional<std::string> receive_message(const Descriptor& socket, Duration timeout) {
    if (!is_readable(socket, timeout)) return std::nullopt;
    const ssize_t length = ::recv(socket.get(), nullptr, 0, MSG_PEEK | MSG_TRUNC | MSG_DONTWAIT);
    std::string text;
    if (length <= 0 ||
        service::receive_up_to(socket.get(), text, static_cast<std::size_t>(length)) !=
            service::Received::message)
        return std::nullopt;
    return text;
}

Descriptor DaemonClient::send(const wire::Request& request) const {
    Descriptor socket = service::connected_socket(socket_, {.patience = answer_timeout});
    if (socket.is_open() && service::send(socket.get(), to_text(request)) != service::Sent::all)
        socket.close();
    return socket;
}

std::optional<nlohmann::json> DaemonClient::ask(const wire::Request& request) const {
    const Descriptor socket = send(request);
    std::string text;
    while (auto piece = receive_message(socket, answer_timeout)) {
        if (!wire::add_piece(text, std::move(*piece))) continue;
        auto reply = nlohmann::json::parse(text, nullptr, false);
        if (!reply.is_object() || reply.contains("exit")) break;
        return std::make_optional(std::move(reply));
    }
    return std::nullopt;
}

std::vector<incidents::Event> DaemonClient::story_since(reboot_reason::Wall time) const {
    const Descriptor socket = send(events_request(time, wire::Follow::no));
    std::vector<incidents::Event> events;
    while (const auto text = receive_message(socket, answer_timeout)) {
        if (*text == wire::end_of_events) break;
        auto event = incidents::parse_event(*text);
        if (event && event->kind != "path" && event->kind != "verdict")
            events.push_back(std::move(*event));
    }
    return events;
}

std::vector<incidents::Event> DaemonClient::new_events(reboot_reason::Wall first) {
    bool is_replay = !following_.is_open();
    if (is_replay) {
        following_ = send(events_request(newest_.value_or(first), wire::Follow::yes));
        repeats_until_ = std::min(newest_.value_or(first), wall_now());
    }
    std::vector<incidents::Event> events;
    // inquestd reads old events in pages, with pauses between them.
    while (is_readable(following_, is_replay ? 200ms : 0ms)) {
        const auto text = receive_message(following_, 0s);
        if (!text || wire::parse_error_reply(*text)) following_.close();
        auto event = incidents::parse_event(text.value_or(""));
        if (!event || event->time <= repeats_until_) continue;
        repeats_until_.reset();
        newest_ = event->time;
        is_replay = is_replay && event->time < wall_now() - 5s;
        if (event->kind == "agreed" || event->kind == "downtime")
            events.push_back(std::move(*event));
    }
    return events;
}

}  // namespace inquest::notify
