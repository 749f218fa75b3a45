// What a peer's memory says of its software, where it is read over RDMA without asking that.
//
// A card answers for a machine whose kernel or programs hang. So an answer alone is no sign of
// life: the counter in it, which the peer's deciding thread moves at each turn, must have moved.
// And no answer proves nothing: cards, cables and connections fail too.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/path_state.hpp"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>

namespace inquest {

/// How far a peer's deciding thread has come.
struct PulseCount {
    Incarnation incarnation;
    Session session;
    std::uint64_t turns = 0;

    friend constexpr auto operator<=>(const PulseCount&, const PulseCount&) = default;
};

/// How long its disk and its VM guard had owed that thread an answer when it turned: a thread that
/// stands still may have waited for the same.
struct PulseWaits {
    Duration disk{};
    Duration guard{};

    friend bool operator==(const PulseWaits&, const PulseWaits&) = default;
};

class PulseWatch {
 public:
    /// `begun`: when this node began to read it, so that it is no older than that.
    void read(const PulseCount& count, Instant begun, const PulseWaits& waits = {}) {
        read_ = std::max(read_, begun);
        // Less than before is a recording.
        if (newest_ && count <= *newest_) return;
        newest_ = count;
        waits_ = waits;
        moved_ = begun;
    }
    /// This node saw nothing for `stall` until `now`.
    void extend(Duration stall, Instant now) {
        read_ = std::min(read_ + stall, now);
        moved_ = std::min(moved_ + stall, now);
    }

    /// Of a path whose beats have been missed for `limit`: late, where the peer's software was seen
    /// to turn since; frozen, where it was seen to stand still for `stands`.
    PathState judge(Instant now, Duration limit, Duration stands) const {
        if (!newest_) return PathState::silent;
        const Duration patience = std::max(limit, stands);
        if (now - moved_ < limit) return PathState::late;
        const bool is_answered = now - read_ < patience;
        return is_answered && read_ - moved_ >= patience ? PathState::frozen : PathState::silent;
    }

    Instant moved() const { return moved_; }
    const PulseWaits& waits() const { return waits_; }  ///< when it last moved
    Instant next_deadline(Duration limit, Duration stands) const {
        return newest_ ? std::min(moved_ + limit, read_ + std::max(limit, stands)) : never;
    }

 private:
    std::optional<PulseCount> newest_;
    PulseWaits waits_;
    Instant read_{};
    Instant moved_{};
};

}  // namespace inquest
