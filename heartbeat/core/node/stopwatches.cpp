#include "heartbeat/core/node/stopwatches.hpp"

#include <algorithm>

namespace inquest {

void Stopwatches::update_from(const LedgerView& update) {
    FixedVector<Stopwatch, members_max> wanted;
    for (const KnownCondemnation& known : update.condemned) {
        if (!awaits_receipt(known.stage)) continue;
        const Stopwatch* running = find(known.index);
        wanted.push_back(running != nullptr ? *running : Stopwatch{known.index, std::nullopt});
    }
    running_ = wanted;
}

void Stopwatches::read(const ClockSample& now) {
    for (Stopwatch& stopwatch : running_) {
        if (!stopwatch.from) stopwatch.from = now;
    }
}

std::optional<Duration> Stopwatches::elapsed(std::uint64_t condemnation,
                                             const ClockSample& now) const {
    const Stopwatch* running = find(condemnation);
    if (running == nullptr || !running->from) return std::nullopt;
    return at_least_between(*running->from, now);
}

const Stopwatches::Stopwatch* Stopwatches::find(std::uint64_t condemnation) const {
    const auto* const found =
        std::find_if(running_.begin(), running_.end(),
                     [&](const Stopwatch& each) { return each.condemnation == condemnation; });
    return found == running_.end() ? nullptr : found;
}

}  // namespace inquest
