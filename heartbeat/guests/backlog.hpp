// Recognises reports that have waited in a socket while this daemon stood still. Pure.
//
// A report carries no time, so it would count as new, and show a guest that has long ended.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>
#include <optional>

namespace inquest::guests {

class Backlog {
 public:
    /// Call it once a second, and before each report.
    void note_awake(Instant now) {
        if (awake_at_ && now - *awake_at_ > stall_min) ends_at_ = now + reading_takes;
        awake_at_ = now;
    }

    /// True if a report that is read now may be from the stall.
    bool is_draining() const { return awake_at_ && *awake_at_ < ends_at_; }

 private:
    static constexpr Duration stall_min = std::chrono::seconds(5);
    static constexpr Duration reading_takes = std::chrono::seconds(1);

    std::optional<Instant> awake_at_;
    Instant ends_at_{};
};

}  // namespace inquest::guests
