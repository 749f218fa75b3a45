#include "heartbeat/cli/client/last_events.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <algorithm>
#include <deque>
#include <functional>

namespace inquest::cli {
namespace {

constexpr std::size_t events_max = 5;
constexpr Duration before = std::chrono::minutes(1);

/// "2026-11-22T14:02:07.412318Z n2 suspect -> lost (silent on all paths)"
std::string told(const Json& event) {
    const std::string from = text_of(event, "from");
    const std::string reason = text_of(event, "reason");
    const std::string path = text_of(event, "path");
    return text_of(event, "time") + " " + text_of(event, "peer") + " " +
           (path.empty() ? "" : path + " ") + (from.empty() ? "" : from + " -> ") +
           text_of(event, "to") + (reason.empty() ? "" : " (" + reason + ")");
}

/// `take` gets the events of the last `back`.
Client::Or<void> each_event_since(Client& client, Duration back,
                                  const std::function<void(const Json&)>& take) {
    wire::Request request{.verb = wire::Verb::events};
    request.since = std::chrono::floor<std::chrono::milliseconds>(back);
    return each_event(client, request, [&](const std::string& text) {
        if (const auto event = parse_reply(text)) take(*event);
    });
}

}  // namespace

std::vector<incidents::Event> agreed_since(const std::filesystem::path& run, Duration back) {
    std::vector<incidents::Event> agreed;
    Client::Or<Client> client = Client::connect(run);
    if (!client) return agreed;
    static_cast<void>(each_event_since(*client, back, [&](const Json& event) {
        const auto read = incidents::parse_event(line(event));
        if (read && read->kind == word(Transition::Kind::agreed) &&
            read->to == word(EntryRefusal::none))
            agreed.push_back(*read);
    }));
    return agreed;
}

LastEvents last_events(const std::filesystem::path& run, Wall until, Wall now) {
    Client::Or<Client> client = Client::connect(run);
    if (!client) return {};
    LastEvents result{.daemon = reboot_reason::Daemon::runs, .lines = {}, .error = {}};
    const Duration back = std::clamp<Duration>(now - until + before, Duration(0), wire::since_max);
    std::deque<std::string> lines;
    const auto done = each_event_since(*client, back, [&](const Json& event) {
        const auto time = parse_wall(text_of(event, "time"));
        if (!time || *time > until || *time < until - before || is_definition_part(event)) return;
        if (lines.size() == events_max) lines.pop_front();
        lines.push_back(told(event));
    });
    result.lines.assign(lines.begin(), lines.end());
    if (!done) result.error = Error{done.error().error.what + ": " + done.error().error.why};
    return result;
}

}  // namespace inquest::cli
