// Where one host sends the heartbeats of a cell, its own and those that it carries.
//
// A full mesh never fences a node that any member hears. To keep that, a host that a majority of
// the voters does not confirm sends to every host of the cluster. A host of another cell carries
// such a beat to the voters, and their beats back the same way.
#pragma once

#include "heartbeat/core/detector/beat.hpp"
#include "tests/sim/cells/cell_layout.hpp"

#include <array>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

namespace inquest::sim {

/// A beat with what the routers need to know of it.
struct CellBeat {
    const Beat& beat;
    std::size_t cell;
    bool is_urgent;  ///< a majority of the voters does not confirm its sender
};

class CellRouter {
 public:
    CellRouter(const CellLayout& layout, std::size_t self, Instant now);

    /// Do fewer than a majority of the voters say, straight to this host, that they hear it?
    bool is_unconfirmed(Instant now) const;

    /// Takes note of a beat that `from` has sent or carried. True: it is news, and may go on.
    bool take(const CellBeat& sent, std::size_t from, Instant now);

    /// The hosts to which this one sends the beat.
    std::vector<std::size_t> receivers(const CellBeat& sent, Instant now) const;

 private:
    void note_confirmation(const Beat& beat, Instant now);

    const CellLayout* layout_;
    std::size_t self_;
    std::array<Instant, voters_max> confirmed_;
    /// By cell: the hosts from which urgent beats of it came, and when last.
    std::map<std::size_t, std::map<std::size_t, Instant>> detours_;
    std::map<std::pair<std::size_t, MemberId>, Sequence> newest_;  ///< by cell and sender
};

}  // namespace inquest::sim
