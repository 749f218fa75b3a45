#include "heartbeat/cli/client/event_reading.hpp"

#include <chrono>

namespace inquest::cli {

Wall wall_now() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

Client::Or<wire::Request> events_request(const Command& command) {
    wire::Request request{.verb = wire::Verb::events};
    request.follow = command.follow ? wire::Follow::yes : wire::Follow::no;
    if (command.since.empty()) return request;
    const auto since = parse_since(command.since, wall_now());
    if (!since) {
        return tl::unexpected(wire::ErrorReply{
            {"wrong usage", "--since: \"" + command.since + "\" " + since.error(),
             "write a duration such as 10m or 30d, or a time such as 2026-11-22T10:00:00Z"},
            wire::Exit::usage});
    }
    request.since = std::chrono::floor<std::chrono::milliseconds>(*since);
    return request;
}

Client::Or<void> each_event(Client& client, const wire::Request& request,
                            const std::function<void(const std::string&)>& take) {
    if (const auto sent = client.send(request); !sent) return sent;
    for (;;) {
        const auto text = client.receive(Client::Wait::bounded);
        if (!text) return tl::unexpected(text.error());
        if (*text == wire::end_of_events) return {};
        take(*text);
    }
}

}  // namespace inquest::cli
