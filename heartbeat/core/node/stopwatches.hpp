// The stopwatches of the self-fencing wait, by this node's own clocks.
//
// Every member keeps them, so that a new coordinator need not restart the wait. A daemon hands them
// to the next one of the same boot.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/node/ledger_view.hpp"

#include <cstdint>
#include <optional>

namespace inquest {

/// It starts at the first reading of the clocks after its event, so it never shows too much.
class Stopwatch {
 public:
    Stopwatch() = default;
    explicit Stopwatch(const ClockSample& from) : from_(from) {}

    const std::optional<ClockSample>& from() const { return from_; }
    void restart() { from_.reset(); }
    void read(const ClockSample& now) { from_ = from_.value_or(now); }
    /// Nothing before the first reading.
    std::optional<Duration> elapsed(const ClockSample& now) const {
        return from_ ? std::optional(at_least_between(*from_, now)) : std::nullopt;
    }

 private:
    std::optional<ClockSample> from_;
};

/// How long this node has known that each condemnation is committed. A stopwatch belongs to one
/// condemnation, so no time carries over an acquittal.
class Stopwatches {
 public:
    struct Running {
        std::uint64_t condemnation = 0;  ///< its index
        Stopwatch stopwatch;
    };
    using All = FixedVector<Running, members_max>;

    Stopwatches() = default;
    /// Continues those of the previous daemon.
    explicit Stopwatches(const All& running) : running_(running) {}
    const All& running() const { return running_; }

    /// Keeps one for each committed condemnation that waits for a receipt, and drops the others.
    void update_from(const LedgerView& update);
    /// The clocks were read together: those that are new start here, a moment late.
    void read(const ClockSample& now);
    /// At least so long; nothing for a condemnation that is unknown, or whose stopwatch was not
    /// started yet.
    std::optional<Duration> elapsed(std::uint64_t condemnation, const ClockSample& now) const;

 private:
    const Running* find(std::uint64_t condemnation) const;

    All running_;
};

}  // namespace inquest
