// How VMs have fared with the remedies and without them, in one world or in many.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>
#include <map>
#include <string_view>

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

enum class Remedy : std::uint8_t {
    fence_for_passing_stall,
    fence_for_lasting_stall,
    restart_for_errors,
    uplink,
    health_check,
    power_on,
    wish,
    other,
};

constexpr std::string_view word(Remedy remedy) {
    switch (remedy) {
        case Remedy::fence_for_passing_stall: return "fence for a stall that would have passed";
        case Remedy::fence_for_lasting_stall: return "fence for a lasting stall";
        case Remedy::restart_for_errors: return "restart for storage errors";
        case Remedy::uplink: return "move for a lost uplink";
        case Remedy::health_check: return "health check";
        case Remedy::power_on: return "power-on after a fence";
        case Remedy::wish: return "move for a wish";
        case Remedy::other: return "placement, bonds, detours, or none";
    }
    return "?";
}

/// How the VMs that a remedy has met compare with their twins.
struct RemedyRow {
    std::int64_t vms = 0;
    std::int64_t better = 0;  ///< VMs with clearly less downtime than their twins
    std::int64_t worse = 0;   ///< ... with clearly more
    std::int64_t more_reboots = 0;
    Duration gain{};
    /// VMs that serve at the end while their twins do not, less those where it is the other way
    /// round. Their gain would go on growing.
    std::int64_t cured = 0;

    void add(const RemedyRow& other) {
        vms += other.vms;
        better += other.better;
        worse += other.worse;
        more_reboots += other.more_reboots;
        gain += other.gain;
        cured += other.cured;
    }
};

struct TwinTable {
    std::uint64_t worlds = 0;  ///< those that have a remedy to switch off
    ServiceLoss with_remedies;
    ServiceLoss without;
    std::uint64_t better = 0;   ///< VMs with clearly less downtime than their twins
    std::uint64_t worse = 0;    ///< ... with clearly more
    std::uint64_t unlucky = 0;  ///< guests that ended after a fault that their twins did not meet
    std::map<Remedy, RemedyRow> by_remedy;

    void add(const TwinTable& other) {
        worlds += other.worlds;
        with_remedies.add(other.with_remedies);
        without.add(other.without);
        better += other.better;
        worse += other.worse;
        unlucky += other.unlucky;
        for (const auto& [remedy, row] : other.by_remedy) by_remedy[remedy].add(row);
    }
};

}  // namespace inquest::sim
