// Which hosts watch each other in a cluster of two levels.
//
// Hosts 0 to 4 vote. The others form cells, and each cell is a full mesh together with the voters.
// So a voter belongs to every cell, and one cell of all hosts is the cluster as it runs today.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace inquest::sim {

class CellLayout {
 public:
    static constexpr std::size_t paths = 2;

    /// Pre: hosts > voters_max, and 1 <= cell_size <= members_max - voters_max.
    CellLayout(std::size_t hosts, std::size_t cell_size) : hosts_(hosts), cell_size_(cell_size) {}

    static constexpr bool votes(std::size_t host) { return host < voters_max; }
    static constexpr MemberId id_of(std::size_t host) {
        return MemberId(static_cast<std::uint16_t>(host + 1));
    }
    static constexpr std::size_t host_of(MemberId id) { return id.value - 1U; }

    std::size_t hosts() const { return hosts_; }
    std::size_t cells() const { return (hosts_ - voters_max + cell_size_ - 1) / cell_size_; }
    /// Pre: it does not vote.
    std::size_t cell_of(std::size_t host) const { return (host - voters_max) / cell_size_; }
    bool has(std::size_t cell, std::size_t host) const {
        return votes(host) || cell_of(host) == cell;
    }

    /// The voters come first.
    std::vector<std::size_t> members(std::size_t cell) const;
    /// The configuration that the deciding code of this cell runs with.
    ClusterConfig config(std::size_t cell, const Timing& timing) const;

 private:
    std::size_t hosts_;
    std::size_t cell_size_;
};

}  // namespace inquest::sim
