// The longest time between two signs of life, over the last one to two minutes: how near a peer
// that is well has come to being missed.
#pragma once

#include "heartbeat/base/time.hpp"

#include <algorithm>

namespace inquest {

class LongestGap {
 public:
    void add(Duration gap, Instant now) {
        turn(now);
        newer_ = std::max(newer_, gap);
    }
    Duration at(Instant now) const {
        const Duration past = now - begun_;
        return past >= 2 * half ? Duration{} : past >= half ? newer_ : std::max(newer_, older_);
    }

 private:
    static constexpr Duration half = std::chrono::minutes(1);

    void turn(Instant now) {
        const Duration past = now - begun_;
        if (past < half) return;
        older_ = past < 2 * half ? newer_ : Duration{};
        newer_ = {};
        begun_ = now;
    }

    Instant begun_{};
    Duration newer_{};
    Duration older_{};
};

}  // namespace inquest
