// What a member has room for: its guard's figures, and what they leave when all runs there that
// shall.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace inquest {

/// What this node's guard sees of its hypervisor.
struct HypervisorSeen {
    bool ready = false;  ///< it answers, and this node holds a lease
    std::uint32_t memory_free_mib = 0;
    std::uint16_t vcpus = 0;  ///< processors of this machine
    std::vector<VmUuid> running =
        {};  ///< guarded VMs that may run here: starting, paused, ending too

    friend bool operator==(const HypervisorSeen&, const HypervisorSeen&) = default;
};

/// So many of them are told; more are told when these are dealt with.
inline constexpr std::size_t strays_max = 16;

/// The same for other members. Small enough for one datagram, whatever runs there.
struct VmRoom {
    std::uint64_t as_of = 0;  ///< the index of the state that it was worked out with
    bool ready = false;
    std::uint32_t memory_free_mib = 0;  ///< when all runs that it owned then
    std::uint16_t vcpus = 0;
    std::uint16_t starting = 0;  ///< VMs that it owned then, and that did not run yet
    std::vector<VmUuid> strays =
        {};  ///< run there, and are nobody's: no other member may have them

    friend bool operator==(const VmRoom&, const VmRoom&) = default;
};

VmRoom room_of(const ClusterState& state, MemberId self, const HypervisorSeen& seen);

}  // namespace inquest
