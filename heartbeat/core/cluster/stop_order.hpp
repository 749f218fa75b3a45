// The order in which guests shut down together: the reverse of `--after` and of the platform's
// start order. `--priority` does not say what needs what, so it delays no shutdown.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest {

struct ClusterState;

struct StoppingGuest {
    VmUuid uuid{};
    std::string node;
    std::uint32_t start_order = no_start_order;  ///< the platform's
    std::vector<VmUuid> starts_after{};
    Duration time{};  ///< that its end may take; zero: it only links a chain of `--after`
};

StoppingGuest stopping_guest(const ClusterState& state, const GuardedVm& vm, Duration time);

/// For each guest, how long those before it may take. Zero: it is its turn.
std::map<VmUuid, Duration> stop_delays(std::vector<StoppingGuest> guests);

}  // namespace inquest
