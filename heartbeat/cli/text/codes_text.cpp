#include "heartbeat/cli/text/codes_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/health/code.hpp"

#include <chrono>

namespace inquest::cli {
namespace {

/// Advice sends a message only if it has an effect that is worse.
std::string message_phrase(const health::Row& row) {
    const bool is_advice = row.severity == api::Severity::advice;
    if (row.delay == health::never || (is_advice && row.is == 0)) return "none";
    const std::string delay =
        row.delay == Duration::zero() ? "at once" : "after " + text(row.delay);
    if (is_advice) return delay + ", for its effects";
    return row.told == health::Told::if_armed ? delay + ", if armed" : delay;
}

}  // namespace

std::string codes_text(const Screen& screen) {
    Column codes{"code", {}}, severities{"severity", {}}, meanings{"meaning", {}};
    for (const health::Row& row : health::catalogue) {
        codes.cells.emplace_back(row.code);
        severities.cells.push_back(painted_severity(screen, row.severity));
        meanings.cells.push_back(std::string(row.meaning) + " Message: " + message_phrase(row) +
                                 ".");
    }
    return table(screen, {codes, severities, meanings});
}

Json codes_json() {
    Json codes = Json::array();
    for (const health::Row& row : health::catalogue) {
        const Json delay =
            row.delay == health::never ? Json() : Json(row.delay / std::chrono::milliseconds(1));
        codes.push_back({{"code", row.code},
                         {"severity", word(row.severity)},
                         {"meaning", row.meaning},
                         {"message", message_phrase(row)},
                         {"delay_ms", delay},
                         {"can_be_muted", can_be_muted(row)}});
    }
    return {{"codes", codes}};
}

bool can_be_muted(const health::Row& row) {
    constexpr health::Code silent = "daemon-silent";
    return (row.is & health::alone) == 0 && row.code != silent.text;
}

}  // namespace inquest::cli
