// How long storage clients may still hang after their network has returned.
//
// TCP doubles the pause between its retransmissions, so a client may be as late as the outage was
// long. The port of another host may return later still.
#pragma once

#include "heartbeat/base/time.hpp"

#include <algorithm>
#include <chrono>

namespace inquest {

class Reconnection {
 public:
    /// An IP path has carried a heartbeat, `gap` after the previous one. Other ports may need
    /// `grace` more.
    void heard(Duration gap, Duration grace, Instant now) {
        if (gap < outage_min) return;
        if (now >= after(until_, rest) || until_ == Instant{}) began_ = now;
        const Instant wanted = after(now, std::min(gap, retransmission_max) + grace);
        until_ = std::max(until_, std::min(wanted, after(began_, length_max)));
    }

    bool is_awaited(Instant now) const { return now < until_; }

 private:
    /// A bond changes its leg in less.
    static constexpr Duration outage_min = std::chrono::seconds(5);
    static constexpr Duration retransmission_max = std::chrono::minutes(2);  ///< TCP_RTO_MAX
    /// A path that comes and goes must not delay a recovery for ever.
    static constexpr Duration length_max = std::chrono::minutes(5);
    static constexpr Duration rest = std::chrono::seconds(10);

    Instant began_{};
    Instant until_{};
};

}  // namespace inquest
