// Paths that are lost together again and again share something that takes them both: a switch, its
// power, a card, a cable tray. Pure; for people alone, no verdict reads it.
//
// What begins within a moment is one loss, seen as a set of paths for each peer. A peer that dies,
// or stands still, takes all its paths with it and says nothing of any switch. So a peer counts as
// a witness only where it is still heard on another path; or, where everybody was gone at once,
// when two of them are heard again and have not begun anew meanwhile: they had been there all
// along.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"

#include <array>
#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace inquest::daemon {

class JointLosses {
 public:
    struct Pair {
        PathId one;
        PathId other;
        std::uint32_t together = 0;  ///< so often both were lost at once
        std::uint32_t times = 0;     ///< so often one of them was lost, or both
    };

    /// What begins so much later than the first is another loss. A dead peer's paths all fall
    /// silent well within it.
    static constexpr Duration window = std::chrono::seconds(2);

    /// The peer is heard on this path from now on.
    void heard(MemberId peer, PathId path, Instant now);
    /// It was, and is not any more.
    void lost(MemberId peer, PathId path, Instant now);
    /// This node cannot say: its own half is broken, or it has woken late.
    void unseen(MemberId peer, PathId path, Instant now);
    /// This node's own half of the path broke.
    void broke(PathId path, Instant now);
    /// The peer has booted, or its daemon has started again.
    void started_over(MemberId peer, Instant now);
    /// Judges a loss that is complete. To be called now and then.
    void tick(Instant now);

    /// Pairs that were lost together several times, and seldom one without the other.
    std::vector<Pair> meaningful() const;

 private:
    using Paths = std::bitset<paths_max>;
    using Seen = std::map<MemberId, Paths>;

    struct Loss {
        Instant began;
        Paths here;  ///< whose own half broke
        Seen peers;
    };
    /// Everybody was gone at once: who of them was there all along?
    struct Doubt {
        Seen away;
        std::vector<Paths> returned;
    };
    struct Tally {
        std::uint32_t together = 0;
        std::uint32_t times = 0;
    };

    Loss& loss(Instant now);
    void judge(const Loss& loss);
    void count(const std::vector<Paths>& witnesses);

    Seen heard_;  ///< on which paths each peer is heard
    std::optional<Loss> loss_;
    std::deque<Doubt> doubts_;                                     ///< at most doubts_max
    std::array<std::array<Tally, paths_max>, paths_max> tally_{};  ///< [lower][higher]
};

}  // namespace inquest::daemon
