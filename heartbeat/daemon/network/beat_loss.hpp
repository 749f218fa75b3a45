// Counts the heartbeats that a working path drops, from the gaps in their sequence numbers. Pure.
//
// The core's loss figure includes outages. This count leaves out each gap that has another cause:
// an outage, a restart or stall of the sender, or an overrun of this node's socket.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/detector/beat.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace inquest::daemon {

struct BeatCounts {
    std::uint64_t received = 0;
    std::uint64_t lost = 0;
    std::uint64_t gaps = 0;  ///< runs of lost heartbeats
};

class BeatLoss {
 public:
    /// A longer run of lost heartbeats is an outage.
    static constexpr std::uint64_t gap_max = 10;

    /// Pre: the core has accepted `beat`, so it is newer than all before it on its path.
    void count(const Beat& beat);
    /// This node has dropped datagrams of the path itself.
    void excuse(PathId path);
    /// Totals since the daemon started.
    BeatCounts counts(PathId path, MemberId peer) const;

 private:
    /// Sequence numbers are comparable only while these stay the same.
    struct Numbering {
        Incarnation incarnation;
        Session session;
        std::uint32_t config_hash = 0;

        friend bool operator==(const Numbering&, const Numbering&) = default;
    };
    struct Stream {
        std::optional<Numbering> numbering;
        Sequence newest;
        BeatCounts counts;
    };

    std::map<std::pair<PathId, MemberId>, Stream> streams_;
};

}  // namespace inquest::daemon
