// A machine's hardware watchdog: it resets the machine when it was not fed for its timeout.
#pragma once

#include "heartbeat/core/settings/self_fencing.hpp"
#include "heartbeat/core/settings/watchdog_timing.hpp"
#include "tests/sim/world/moment.hpp"

#include <optional>

namespace inquest::sim {

class WatchdogCard {
 public:
    void open(Moment now, Duration timeout) {
        timeout_ = timeout;
        fed_ = now;
    }
    void feed(Moment now) { fed_ = now; }
    void close() { fed_.reset(); }
    bool is_open() const { return fed_.has_value(); }
    Duration timeout() const { return timeout_; }  ///< zero: it was never opened
    Moment fires_at() const { return fed_ ? *fed_ + timeout_ : end_of_time; }

    /// The node reports this to the other members; nothing while the card is closed.
    std::optional<Watchdog> reported() const {
        if (!is_open()) return std::nullopt;
        return Watchdog{WatchdogKind::hardware, Trusted::yes,
                        reset_within(timeout_, reset_time_default)};
    }

 private:
    Duration timeout_{};
    std::optional<Moment> fed_;
};

}  // namespace inquest::sim
