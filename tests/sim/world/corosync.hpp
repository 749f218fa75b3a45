// The corosync of a Proxmox VE cluster. Each machine has one vote.
#pragma once

#include "tests/sim/world/mesh.hpp"
#include "tests/sim/world/moment.hpp"

#include <string>
#include <vector>

namespace inquest::sim {

/// The token timeout of three nodes is 3.65 s, and the consensus timeout 1.2 times that.
inline constexpr Duration corosync_drop_time = std::chrono::seconds(8);
inline constexpr Duration corosync_join_time = std::chrono::seconds(2);

/// What pmxcfs knows on one machine.
struct CorosyncView {
    bool is_quorate = true;
    /// Only the world knows this: a write waits while the ring counts a node that has gone.
    bool can_write = true;
    std::vector<std::string> online{};  ///< itself too; empty in a world without corosync
    std::size_t votes = 0;              ///< of all nodes
};

class Corosync {
 public:
    /// All machines begin in one ring.
    explicit Corosync(const ClusterConfig& machines);

    void update(const Mesh& mesh, const HostSet& living, Moment now);
    /// The machine says goodbye, so nobody waits for its token.
    void leave(std::size_t place);
    /// The machine has lost its power, and will begin with a ring of its own.
    void reset(std::size_t place) { rings_[place].known = HostSet().set(place); }

    CorosyncView view(std::size_t place) const;
    /// Is the machine truly in a partition with a majority?
    bool has(std::size_t place) const { return is_majority(rings_[place].actual); }
    /// Would a majority remain without the machine?
    bool can_spare(std::size_t place) const;

 private:
    struct Ring {
        HostSet actual;
        HostSet known;
        Moment changed{};  ///< when `actual` has changed last
    };

    bool is_majority(const HostSet& hosts) const { return 2 * hosts.count() > rings_.size(); }

    std::vector<std::string> names_;
    std::vector<Ring> rings_;  ///< [place]
};

}  // namespace inquest::sim
