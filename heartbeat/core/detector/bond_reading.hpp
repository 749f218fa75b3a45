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
    };
    std::vector<Leg> legs{};
    std::vector<PathId> paths{};    ///< over the bond
    std::string active{};           ///< empty: the bond has no active leg
    Passage ip = Passage::unknown;  ///< of the heartbeats on `paths`
    BondSplit split = BondSplit::none;
    bool may_change = false;   ///< the cluster is armed, and has `mend_bonds`
    bool is_changing = false;  ///< the kernel has not answered the last order yet
};

struct BondEvidence {
    const Matrix& matrix;
    const Roster& roster;
    const FullSizeWatch& probes;
    Instant now;
};

/// Whether heartbeats pass both ways on the path. Nothing: one of the two is not on it.
std::optional<Passage> beats_between(const Matrix& matrix, std::size_t self, std::size_t peer,
                                     PathId path);

/// Sets `ip`, `split`, and each leg's `beats` and `full_size`. The caller sets all else.
void add_evidence(BondReading& bond, const BondEvidence& evidence);

}  // namespace inquest
