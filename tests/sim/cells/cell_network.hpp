// Which hosts run and which wires pass, at one moment of a run in cells.
#pragma once

#include "tests/sim/cells/cell_faults.hpp"
#include "tests/sim/cells/cell_layout.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace inquest::sim {

class CellNetwork {
 public:
    CellNetwork(std::size_t hosts, CellFaults faults);

    /// Pre: time does not go back.
    void advance(Duration now);

    bool runs(std::size_t host) const { return !stands_still_[host]; }
    bool passes(std::size_t from, std::size_t to, std::size_t path) const {
        return runs(from) && runs(to) && (cut_[from * hosts_ + to] >> path & 1U) == 0;
    }
    /// Stands in for the ledger: the first voter that exchanges messages with a majority.
    std::optional<std::size_t> coordinator() const { return coordinator_; }

 private:
    bool reaches(std::size_t from, std::size_t to) const;
    void elect();

    std::size_t hosts_;
    CellFaults faults_;
    Duration changes_at_{};
    std::vector<bool> stands_still_;
    std::vector<std::uint8_t> cut_;  ///< [from * hosts + to]: one bit a path
    std::optional<std::size_t> coordinator_;
};

}  // namespace inquest::sim
