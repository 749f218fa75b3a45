#include "heartbeat/cli/text/history_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"

namespace inquest::cli {

std::string flapping_text(const Screen& screen, const api::Paths& reply) {
    std::string text;
    for (const api::Flap& flap : reply.flapping) {
        text += paragraph("",
                          paint(screen, Tone::warning, "Flapping:") + " " + flap.what + ", " +
                              (flap.up ? "up" : "down") + " now, after " +
                              std::to_string(flap.changes) +
                              " changes. Its alerts are suppressed until it is stable, for " +
                              format_duration(flap.left) + " at least.",
                          screen.width);
    }
    return text;
}

std::string lost_together_text(const Screen& screen, const api::Paths& reply) {
    std::string text;
    for (const api::JointLoss& pair : reply.lost_together) {
        text += paragraph("",
                          join(pair.paths, " and ") + " were lost together " +
                              std::to_string(pair.together) + " times out of " +
                              std::to_string(pair.times) + ": they share something.",
                          screen.width);
    }
    return text;
}

}  // namespace inquest::cli
