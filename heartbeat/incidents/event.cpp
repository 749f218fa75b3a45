#include "heartbeat/incidents/event.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/incidents/old_sentences.hpp"

#include <nlohmann/json.hpp>

#include <iomanip>
#include <sstream>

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
    const auto time = parse_wall(field("time"));
    if (!time) return std::nullopt;
    return with_old_facts({.time = *time,
                           .observer = field("observer"),
                           .peer = field("peer"),
                           .kind = field("event"),
                           .path = field("path"),
                           .from = field("from"),
                           .to = field("to"),
                           .reason = field("reason"),
                           .facts = field("facts")});
}

std::string with_entry(const std::string& json) {
    const std::optional<Event> event = parse_event(json);
    if (!event || event->kind != word(Transition::Kind::agreed)) return json;
    auto object = nlohmann::ordered_json::parse(json);
    const std::string entry = fact_of(*event, "entry");
    object["entry"] = entry.empty() ? std::string(word(EntryFact::other)) : entry;
    return object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

std::string fact_of(const Event& event, std::string_view key) {
    std::string value(fact(event.facts, key));
    if (value.starts_with('"')) std::istringstream(value) >> std::quoted(value);
    return value;
}

EntryFact accepted_entry(const Event& event) {
    if (event.kind != word(Transition::Kind::agreed) || event.to != "accepted")
        return EntryFact::other;
    const std::string_view name = fact(event.facts, "entry");
    constexpr std::size_t kinds = word_count<EntryFact>();
    for (std::size_t i = 0; i < kinds; ++i) {
        if (word(static_cast<EntryFact>(i)) == name) return static_cast<EntryFact>(i);
    }
    return EntryFact::other;
}

}  // namespace inquest::incidents
