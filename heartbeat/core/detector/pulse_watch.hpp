// Detects a hung peer by its pulse (`pulse_limit` in the configuration). The pulse is a counter in
// the peer's memory: its event loop increments it at each wake, and this node reads it over RDMA.
//
// An RDMA adapter answers even if its host's kernel or daemon hangs, so only a counter that
// advances is a sign of life. A failed read proves nothing: adapters and cables fail too.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/path_state.hpp"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>

namespace inquest {

/// The number of iterations of a peer's event loop.
struct PulseCount {
    Incarnation incarnation;
    Session session;
    std::uint64_t iterations = 0;

    friend constexpr auto operator<=>(const PulseCount&, const PulseCount&) = default;
};

/// How long the event loop had been waiting for its disk and its guard at the last iteration. That
/// may explain a hang.
struct PulseWaits {
    Duration disk{};
    Duration guard{};

    friend bool operator==(const PulseWaits&, const PulseWaits&) = default;
};

class PulseWatch {
 public:
    /// `begun`: the start of the RDMA read. The value is no older than that.
    void read(const PulseCount& count, Instant begun, const PulseWaits& waits = {}) {
        read_ = std::max(read_, begun);
        // A lower count is a replay.
        if (newest_ && count <= *newest_) return;
        newest_ = count;
        waits_ = waits;
        moved_ = begun;
    }
    /// This node stalled for `stall`, until `now`.
    void extend(Duration stall, Instant now) {
        read_ = std::min(read_ + stall, now);
        moved_ = std::min(moved_ + stall, now);
    }

    /// The state of a path that has had no beat for `limit`: late if the counter still advances,
    /// frozen if it is readable but unchanged for `pulse_limit`, and otherwise silent.
    PathState judge(Instant now, Duration limit, Duration pulse_limit) const {
        if (!newest_) return PathState::silent;
        const Duration timeout = std::max(limit, pulse_limit);
        if (now - moved_ < limit) return PathState::late;
        const bool is_answered = now - read_ < timeout;
        return is_answered && read_ - moved_ >= timeout ? PathState::frozen : PathState::silent;
    }

    Instant moved() const { return moved_; }
    const PulseWaits& waits() const { return waits_; }  ///< when it last moved
    Instant next_deadline(Duration limit, Duration pulse_limit) const {
        return newest_ ? std::min(moved_ + limit, read_ + std::max(limit, pulse_limit)) : never;
    }

 private:
    std::optional<PulseCount> newest_;
    PulseWaits waits_;
    Instant read_{};
    Instant moved_{};
};

}  // namespace inquest
