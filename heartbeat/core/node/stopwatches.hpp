// How long this node has known that each condemnation is committed, by its own clocks.
//
// Every member keeps them, so that a new coordinator need not restart the wait. A restarted daemon
// starts from zero. A stopwatch belongs to one condemnation, so no time carries over an acquittal.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/node/ledger_view.hpp"

#include <cstdint>
#include <optional>

namespace inquest {

class Stopwatches {
 public:
    /// Keeps one for each committed condemnation that waits for a receipt, and drops the others.
    void update_from(const LedgerView& update);
    /// The clocks were read together: those that are new start here, a moment late.
    void read(const ClockSample& now);
    /// At least so long; nothing for a condemnation that is unknown, or whose stopwatch was not
    /// started yet.
    std::optional<Duration> elapsed(std::uint64_t condemnation, const ClockSample& now) const;

 private:
    struct Stopwatch {
        std::uint64_t condemnation = 0;  ///< its index
        std::optional<ClockSample> from;
    };
    const Stopwatch* find(std::uint64_t condemnation) const;

    FixedVector<Stopwatch, members_max> running_;
};

}  // namespace inquest
