#include "heartbeat/cli/text/history_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"

namespace inquest::cli {

std::string flapping_text(const Screen& screen, const Json& reply) {
    std::string text;
    for (const Json& flap : list_of(reply, "flapping")) {
        const auto left = age_of(flap, "left_ms");
        text += paragraph("",
                          paint(screen, Tone::warning, "Flapping:") + " " + text_of(flap, "what") +
                              ", " + (flag_of(flap, "up") ? "up" : "down") + " now, after " +
                              text_of(flap, "changes") +
                              " changes. Its alerts are suppressed until it is stable, for " +
                              format_duration(left.value_or(Duration::zero())) + " at least.",
                          screen.width);
    }
    return text;
}

std::string lost_together_text(const Screen& screen, const Json& reply) {
    std::string text;
    for (const Json& pair : list_of(reply, "lost_together")) {
        std::string names;
        for (const Json& name : list_of(pair, "paths")) {
            if (!name.is_string()) continue;
            names += (names.empty() ? "" : " and ") + clean(name.get_ref<const std::string&>());
        }
        text += paragraph("",
                          names + " were lost together " + text_of(pair, "together") +
                              " times out of " + text_of(pair, "times") + ": they share something.",
                          screen.width);
    }
    return text;
}

}  // namespace inquest::cli
