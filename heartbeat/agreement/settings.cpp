#include "heartbeat/agreement/settings.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

constexpr Duration default_append_interval = ledger::Settings{}.append_interval;

}  // namespace

Duration Settings::poll_interval() const {
    return std::min(ledger.append_interval, default_append_interval);
}

ledger::Settings with_timeouts(ledger::Settings settings, const Timing& timing) {
    if (timing.path_limit < 100ms) {
        settings.election_min = 150ms;
        settings.append_interval = 50ms;
    } else {
        settings.election_min = std::clamp<Duration>(timing.path_limit / 2, 400ms, 2s);
        settings.append_interval = settings.election_min / 4;
    }
    settings.election_max = 2 * settings.election_min;
    return settings;
}

}  // namespace inquest::agreement
