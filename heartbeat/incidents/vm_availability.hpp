// How much of a period each VM has run, and why it did not.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/incidents/vm_history.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace inquest::incidents {

struct VmAvailability {
    struct Loss {
        Duration length{};
        std::size_t times = 0;
    };
    std::string vm;
    double share = 1;  ///< 0..1, of the time in the period in which it was to run
    Duration wanted{};
    Duration down{};
    std::map<std::string, Loss> causes;
};

/// `events` are all of one node, oldest first: those before `begin` say in which state the period
/// began. `is_wanted` has the VMs that are guarded at `end`. The result is sorted by name.
std::vector<VmAvailability> vm_availability(const std::vector<Event>& events,
                                            const std::map<std::string, bool>& is_wanted,
                                            Wall begin, Wall end);

/// The same from the cluster's history, and so alike on every node. This node's `events` only
/// supply the time before the cluster kept a history. Pre: the history has a begin.
std::vector<VmAvailability> shared_availability(const VmHistory& history,
                                                const std::vector<Event>& events, Wall begin,
                                                Wall end);

}  // namespace inquest::incidents
