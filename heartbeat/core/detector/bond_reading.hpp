// What the heartbeats and the full-size probes show of one bond: the input of bond_rule.hpp. Pure.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/roster.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest {

/// Whether frames pass between this node and its living peers.
enum class Passage : std::uint8_t {
    unknown,
    works,  ///< both ways, with at least one peer
    fails,  ///< in at least one direction, with every peer
};

/// What the bond loses with some peer, although each leg by itself carries it. The two nodes are
/// then on different switches, and the trunk between those fails.
enum class BondSplit : std::uint8_t { none, full_size, all_frames };

struct BondReading {
    struct Leg {
        std::string name{};
        std::vector<PathId> paths{};  ///< the l2 paths on this leg, ascending
        bool is_up = true;            ///< the kernel would accept it as the active leg
        Passage beats = Passage::unknown;
        Passage full_size = Passage::unknown;
        std::optional<double> loss{};  ///< like `ip_loss`
    };
    std::vector<Leg> legs{};
    std::vector<PathId> paths{};    ///< over the bond
    std::string active{};           ///< empty: the bond has no active leg
    Passage ip = Passage::unknown;  ///< of the heartbeats on `paths`
    /// The share of heartbeats that is lost with every peer, in the worse direction. So one sound
    /// peer clears this node. Nothing: they pass with no peer.
    std::optional<double> ip_loss{};
    BondSplit split = BondSplit::none;
    bool may_change = false;   ///< the cluster is armed, and has `mend_bonds`
    bool is_changing = false;  ///< the kernel has not answered the last order yet
};

struct BondEvidence {
    const Matrix& matrix;
    const Roster& roster;
    const FullSizeWatch& probes;
    FullSizeWatch::InboundLoss loss_from;
    Instant now;
};

/// One direction to a living peer. "Not heard yet" is no excuse, as it is heard on another path.
Passage one_way_passage(PathStatus status);

/// Whether heartbeats pass both ways on the path. Nothing: one of the two is not on it.
std::optional<Passage> beats_between(const Matrix& matrix, std::size_t self, std::size_t peer,
                                     PathId path);

/// Sets `ip`, `ip_loss`, `split`, and each leg's `beats`, `full_size` and `loss`.
void add_evidence(BondReading& bond, const BondEvidence& evidence);

}  // namespace inquest
