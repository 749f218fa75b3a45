// Finds a path that carries heartbeats and drops full-size frames: an MTU black hole. Pure. No
// verdict depends on it.
//
// A node sends each peer pairs of probes: one as long as the smaller of their two MTUs, and a short
// one. Only a short probe that arrives without its twin counts against the path. So an outage, a
// stall or a dead peer counts for nothing, and random loss would have to pick the long probe
// `misses_max` times in a row. Each probe also tells what its sender receives.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/level.hpp"

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest {

enum class FullSize : std::uint8_t {
    unknown,  ///< no probes arrive, or too few have yet
    passes,
    lost,
};

struct SizeProbe {
    struct Stamp {
        Incarnation incarnation{};
        Session session{};
        std::uint64_t pair = 0;

        friend auto operator<=>(const Stamp&, const Stamp&) = default;
    };
    /// What the sender receives from one peer. A peer without a row ignores the probe.
    struct Row {
        MemberId peer{};
        FullSize state = FullSize::unknown;
        bool is_in_doubt = false;       ///< it asks that peer to probe faster
        std::uint8_t loss_percent = 0;  ///< of that peer's recent heartbeats

        friend bool operator==(const Row&, const Row&) = default;
    };

    MemberId sender{};
    PathId path{};
    Stamp stamp{};
    std::uint16_t mtu = 0;    ///< of the sender
    std::uint16_t bytes = 0;  ///< of the pair's long probe, counted like an MTU; 0: there is none
    bool is_long = false;
    std::vector<Row> rows{};

    friend bool operator==(const SizeProbe&, const SizeProbe&) = default;
};

class FullSizeWatch {
 public:
    /// The caller calls take_due() about this often.
    static constexpr Duration tick = std::chrono::milliseconds(200);
    static constexpr Duration calm_interval = std::chrono::seconds(3);
    static constexpr int misses_max = 20;

    /// A peer that this node probes on one path.
    struct Target {
        PathId path{};
        MemberId peer{};
        std::uint32_t mtu = 0;      ///< of this node's interface
        bool is_multicast = false;  ///< on an `l2` path, each frame reaches all peers
    };
    struct Send {
        MemberId to{};
        SizeProbe probe{};
    };
    /// Returns the share of a peer's heartbeats that this node misses on a path, from 0 to 1.
    using InboundLoss = std::function<double(PathId path, MemberId peer)>;

    FullSizeWatch(MemberId self, Incarnation incarnation, Session session)
        : self_(self), stamp_{incarnation, session, 0} {}

    /// Forgets all other targets, and the results of one whose MTU has changed.
    void set_targets(const std::vector<Target>& targets);
    /// The caller sends these in order, and pads each long probe to its `bytes`.
    std::vector<Send> take_due(Instant now, const InboundLoss& loss);
    /// Accepts any authentic probe, also a repeated or old one.
    void heard(const SizeProbe& probe, Instant now);

    /// `lost` if either direction loses them, and `passes` if both carry them.
    FullSize state(PathId path, MemberId peer) const;
    /// The size that this node tests with the peer; 0: none.
    std::uint16_t bytes(PathId path, MemberId peer) const;
    /// The share of this node's heartbeats that the peer misses; 0 without a recent probe from it.
    double outbound_loss(PathId path, MemberId peer) const;

 private:
    struct Results {
        std::uint16_t peer_mtu = 0;
        FullSize inbound = FullSize::unknown;
        int misses = 0;
        SizeProbe::Row outbound{};
    };
    struct Track {
        std::uint16_t mtu = 0;
        bool is_multicast = false;
        SizeProbe::Stamp newest_long{};
        SizeProbe::Stamp newest_short{};
        Instant heard_at{};
        std::optional<Instant> sent_at{};
        bool has_news = false;  ///< one of the two waits for the next pair
        Results results{};

        std::uint16_t bytes() const;
        bool is_in_doubt() const;
        Instant due_at() const;
        void count(const SizeProbe& probe);
    };
    using Tracks = std::map<MemberId, Track>;

    void send_on(PathId path, Tracks& tracks, Instant now, std::vector<Send>& out);
    const Track* find(PathId path, MemberId peer) const;

    MemberId self_;
    SizeProbe::Stamp stamp_;
    std::map<PathId, Tracks> paths_;
};

}  // namespace inquest
