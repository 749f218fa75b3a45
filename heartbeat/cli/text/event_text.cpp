#include "heartbeat/cli/text/event_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/incidents/old_sentences.hpp"

#include <cstddef>

namespace inquest::cli {
namespace {

constexpr std::size_t time_width = 27;
constexpr std::size_t name_width = 6;
constexpr std::size_t event_width = 8;
constexpr std::size_t change_width = 22;
/// The columns before the reason fill 85. Pipes are this wide, so `grep` gets one line an event.
constexpr std::size_t one_line_width_min = 120;

std::string change(const Screen& screen, const Json& event) {
    const std::string from = text_of(event, "from");
    const std::string to = text_of(event, "to");
    return (from.empty() ? "" : from + " -> ") + paint(screen, tone_of(to), to);
}

/// Of a leg also which one: "eth1 of bond0: no carrier".
std::string reason_of(const Json& event) {
    const std::string reason = text_of(event, "reason");
    const std::string leg = text_of(event, "leg");
    if (leg.empty()) return reason;
    return leg + " of " + text_of(event, "bond") + (reason.empty() ? "" : ": " + reason);
}

/// No padding, and the reason below the event.
std::string narrow_text(const Screen& screen, const Json& event, const std::string& peer) {
    const std::string head = join(
        {text_of(event, "observer"), text_of(event, "event"), peer, change(screen, event)}, " ");
    const std::string reason = reason_of(event);
    return paragraph(text_of(event, "time") + "  ", head, screen.width) +
           (reason.empty() ? "" : paragraph("    ", reason, screen.width));
}

}  // namespace

std::string event_text(const Screen& screen, const Json& event) {
    if (is_definition_part(event)) return "";
    std::string peer = text_of(event, "peer");
    if (const std::string path = text_of(event, "path"); !path.empty()) {
        peer += (peer.empty() ? "" : " on ") + path;
    }
    if (screen.width < one_line_width_min) return narrow_text(screen, event, peer);
    // A cell that is too wide takes its room from the next ones, so that the rest lines up.
    std::string line;
    std::size_t stop = 0;
    const auto add = [&](const std::string& cell, std::size_t width) {
        line.erase(line.find_last_not_of(' ') + 1);
        line = (stop == 0 ? "" : padded(line + "  ", stop)) + cell;
        stop += width + 2;
    };
    add(text_of(event, "time"), time_width);
    add(text_of(event, "observer"), name_width);
    add(text_of(event, "event"), event_width);
    add(peer, 2 * name_width);
    add(change(screen, event), change_width);
    add(reason_of(event), 0);
    line.erase(line.find_last_not_of(' ') + 1);
    return line + "\n";
}

bool is_definition_part(const Json& event) {
    incidents::Event read;
    read.kind = text_of(event, "event");
    read.to = text_of(event, "to");
    read.reason = text_of(event, "reason");
    read.facts = text_of(event, "facts");
    return accepted_entry(with_old_facts(read)) == EntryFact::definition_part;
}

bool is_end(const Json& event) { return flag_of(event, "end"); }

}  // namespace inquest::cli
