#include "heartbeat/incidents/event.hpp"

#include <nlohmann/json.hpp>

namespace inquest::incidents {

std::optional<Event> parse_event(std::string_view text) {
    constexpr bool exceptions = false;
    const auto json = nlohmann::json::parse(text, nullptr, exceptions);
    if (!json.is_object()) return std::nullopt;
    const auto field = [&](const char* name) {
        const auto found = json.find(name);
        return found != json.end() && found->is_string() ? found->get<std::string>()
                                                         : std::string();
    };
    const auto time = reboot_reason::parse_wall(field("time"));
    if (!time) return std::nullopt;
    return Event{.time = *time,
                 .observer = field("observer"),
                 .peer = field("peer"),
                 .kind = field("event"),
                 .path = field("path"),
                 .from = field("from"),
                 .to = field("to"),
                 .reason = field("reason"),
                 .facts = field("facts")};
}

}  // namespace inquest::incidents
