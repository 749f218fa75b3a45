#include "heartbeat/notify/daemon/daemon_client.hpp"

#include "heartbeat/base/service/local_socket.hpp"

#include <algorithm>
#include <chrono>
#include <poll.h>
#include <sys/socket.h>
#include <utility>

namespace inquest::notify {
namespace {

using namespace std::chrono_literals;

bool is_readable(const Descriptor& socket, Duration timeout) {
    pollfd ready{.fd = socket.get(), .events = POLLIN};
    return socket.is_open() && ::poll(&ready, 1, static_cast<int>(timeout / 1ms)) == 1;
}

wire::Request events_request(Wall since, wire::Follow follow) {
    const Duration back = std::clamp<Duration>(wall_now() - since + 1s, 1s, wire::since_max);
    return {.verb = wire::Verb::events,
            .since = std::chrono::floor<std::chrono::milliseconds>(back),
            .follow = follow};
}

}  // namespace

Wall wall_now() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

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

std::optional<nlohmann::json> DaemonClient::ask(const wire::Request& request) const {
    auto reply = nlohmann::json::parse(api::ask_text(run_, request).value_or(""), nullptr, false);
    if (!reply.is_object() || reply.contains("exit")) return std::nullopt;
    return std::make_optional(std::move(reply));
}

std::vector<incidents::Event> DaemonClient::story_since(Wall time) const {
    auto client = api::send_request(run_, events_request(time, wire::Follow::no));
    if (!client) return {};
    std::vector<incidents::Event> events;
    while (const auto text = client->receive(api::Client::Wait::bounded)) {
        if (*text == wire::end_of_events) break;
        auto event = incidents::parse_event(*text);
        if (event && event->kind != "path" && event->kind != "verdict")
            events.push_back(std::move(*event));
    }
    return events;
}

std::vector<incidents::Event> DaemonClient::new_events(Wall first) {
    bool is_replay = !following_;
    if (is_replay) {
        auto client =
            api::send_request(run_, events_request(newest_.value_or(first), wire::Follow::yes));
        if (client) following_.emplace(std::move(*client));
        repeats_until_ = std::min(newest_.value_or(first), wall_now());
    }
    std::vector<incidents::Event> events;
    // inquestd reads old events in pages, with pauses between them.
    while (following_ && following_->is_readable(is_replay ? 200ms : 0ms)) {
        const auto text = following_->receive(api::Client::Wait::bounded);
        if (!text) following_.reset();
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
