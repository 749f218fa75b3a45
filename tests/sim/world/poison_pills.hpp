// What is said to single members on the shared disks: "you are condemned", as
// heartbeat/paths/disk.hpp writes and reads it. It stands there until somebody who knows better
// takes it away, also when whoever wrote it is gone.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/node/ledger_view.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace inquest::sim {

struct PoisonPill {
    PathId disk;
    MemberId condemned;
    Incarnation incarnation;
    std::uint64_t index = 0;
    std::size_t writer = 0;  ///< the machine that wrote it last
    std::uint32_t run = 0;   ///< and which run of its daemon

    friend bool operator==(const PoisonPill&, const PoisonPill&) = default;
};

class PoisonPills {
 public:
    /// That machine has the disk, and its ledger says this: it writes what is new to it, and takes
    /// away what it has written and what stands no more. What it wrote in another run it has
    /// forgotten.
    void write(std::size_t writer, std::uint32_t run, PathId disk, const LedgerView& told);
    const std::vector<PoisonPill>& all() const { return words_; }

 private:
    bool has_written(const PoisonPill& word) const;

    std::vector<PoisonPill> words_;    ///< one for each member on each disk
    std::vector<PoisonPill> written_;  ///< what each machine knows to have written
};

}  // namespace inquest::sim
