#include "heartbeat/daemon/events/alert.hpp"

#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace inquest::daemon {
namespace {

constexpr std::array<std::string_view, 6> bad_verdicts{"lost",     "hung", "partitioned",
                                                       "isolated", "held", "fenced"};
constexpr std::size_t value_bytes_max = 400;

}  // namespace

bool is_alert(const Transition& transition) {
    using Kind = Transition::Kind;
    switch (transition.kind) {
        case Kind::verdict:
            // Who is degraded for its paths alone is heard: that can wait. Its guests cannot.
            return transition.facts.starts_with("storage=") ||
                   std::find(bad_verdicts.begin(), bad_verdicts.end(), transition.to) !=
                       bad_verdicts.end();
        case Kind::would_have_failed_over:
        case Kind::calls_for_condemnation:
        case Kind::flapping:
        case Kind::vm:
        case Kind::space: return true;
        case Kind::watchdog:
            return transition.to == "starved" || transition.from == "starved" ||
                   transition.to == "no-holder" || transition.from == "no-holder";
        case Kind::fencing: return transition.from != "unknown" || transition.to != "ready";
        case Kind::lease: return transition.to == "ended";
        case Kind::member: return transition.to == "refused";
        // Nobody notices it before the bond's last leg goes. That another one is in use is no news.
        case Kind::leg: return transition.to != "in-use";
        case Kind::path:
        case Kind::detour:
        case Kind::stall:
        case Kind::coordinator:
        case Kind::agreed:
        case Kind::configuration:
        case Kind::final_log: return false;
    }
    return false;
}

std::vector<FenceOption> alert_environment(const Transition& transition, const std::string& wall) {
    return alert_environment(transition, wall, word(transition.kind), log_line(transition));
}

std::vector<FenceOption> alert_environment(const Transition& transition, const std::string& wall,
                                           std::string_view name, const std::string& line) {
    const auto fit = [](std::string_view text) { return wire::sanitize(text, value_bytes_max); };
    return {{"INQUEST_EVENT", std::string(name)},
            {"INQUEST_FROM", fit(transition.from)},
            {"INQUEST_OBSERVER", fit(transition.observer)},
            {"INQUEST_PATH", fit(transition.path)},
            {"INQUEST_PEER", fit(transition.peer)},
            {"INQUEST_REASON", fit(transition.reason)},
            {"INQUEST_TEXT", fit(line)},
            {"INQUEST_TIME", wall},
            {"INQUEST_TO", fit(transition.to)}};
}

}  // namespace inquest::daemon
