// How VMs have fared with the remedies and without them, in one world or in many.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>

namespace inquest::sim {

/// What the faults have cost the users of VMs.
struct ServiceLoss {
    Duration downtime{};
    std::uint64_t reboots = 0;

    void add(const ServiceLoss& other) {
        downtime += other.downtime;
        reboots += other.reboots;
    }
};

struct TwinTable {
    std::uint64_t worlds = 0;  ///< those that have a remedy to switch off
    ServiceLoss with_remedies;
    ServiceLoss without;
    std::uint64_t better = 0;   ///< VMs with clearly less downtime than their twins
    std::uint64_t worse = 0;    ///< ... with clearly more
    std::uint64_t unlucky = 0;  ///< guests that ended after a fault that their twins did not meet

    void add(const TwinTable& other) {
        worlds += other.worlds;
        with_remedies.add(other.with_remedies);
        without.add(other.without);
        better += other.better;
        worse += other.worse;
        unlucky += other.unlucky;
    }
};

}  // namespace inquest::sim
