#include "heartbeat/core/node/stopwatches.hpp"

#include <algorithm>

namespace inquest {

void Stopwatches::update_from(const LedgerView& update) {
    All wanted;
    for (const KnownCondemnation& known : update.condemned) {
        const Running* running = find(known.index);
        // A restarted daemon may have forgotten the commit. The receipt of a cut may be taken back.
        const bool is_inherited =
            running != nullptr && known.stage == KnownCondemnation::Stage::appended;
        if (!is_inherited && !awaits_receipt(known.stage) && known.receipt != Receipt::storage_cut)
            continue;
        wanted.push_back(running != nullptr ? *running : Running{known.index, {}});
    }
    running_ = wanted;
}

void Stopwatches::read(const ClockSample& now) {
    for (Running& running : running_) running.stopwatch.read(now);
}

std::optional<Duration> Stopwatches::elapsed(std::uint64_t condemnation,
                                             const ClockSample& now) const {
    const Running* running = find(condemnation);
    return running == nullptr ? std::nullopt : running->stopwatch.elapsed(now);
}

const Stopwatches::Running* Stopwatches::find(std::uint64_t condemnation) const {
    const auto* const found =
        std::find_if(running_.begin(), running_.end(),
                     [&](const Running& each) { return each.condemnation == condemnation; });
    return found == running_.end() ? nullptr : found;
}

}  // namespace inquest
