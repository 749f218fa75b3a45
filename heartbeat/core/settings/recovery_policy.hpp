// The table [recovery] of cluster.toml: what the cluster does when a living host loses its storage
// or its guests' network, and after it has fenced a host. With the defaults it only reports.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

enum class OnStorageLoss : std::uint8_t { report, recover };

constexpr std::string_view word(OnStorageLoss action) {
    switch (action) {
        case OnStorageLoss::report: return "report";
        case OnStorageLoss::recover: return "recover";
    }
    return "?";
}

enum class OnNetworkLoss : std::uint8_t { report, migrate, recover };

constexpr std::string_view word(OnNetworkLoss action) {
    switch (action) {
        case OnNetworkLoss::report: return "report";
        case OnNetworkLoss::migrate: return "migrate";
        case OnNetworkLoss::recover: return "recover";
    }
    return "?";
}

/// With `recover`, a guest that nobody reaches waits this long for a live migration.
inline constexpr Duration network_restart_delay = std::chrono::seconds(30);

inline constexpr Duration storage_timeout_min = std::chrono::seconds(10);
inline constexpr Duration storage_timeout_max = std::chrono::hours(1);

struct RecoveryPolicy {
    OnStorageLoss on_storage_loss = OnStorageLoss::report;  ///< unless the VM has its own
    /// A disk counts as lost after this time. Shorter: a stall that would have passed costs a
    /// host. Longer: so is each outage.
    Duration storage_timeout = std::chrono::seconds(60);
    /// A host with hung storage may be fenced although unguarded VMs run there.
    bool fence_unguarded = false;
    OnNetworkLoss on_network_loss = OnNetworkLoss::report;  ///< unless the VM has its own
    bool probe_vlans = false;  ///< the nodes send test frames on the guests' VLANs
    bool power_on = false;     ///< a host that was fenced for silence is powered on again
    bool mend_bonds = false;   ///< a node replaces an active leg that carries nothing
    /// Live migrations take this path while it works; empty: the hypervisor's usual network.
    std::string migration_path{};
    std::vector<std::string> migration_exclude{};  ///< the paths that no live migration takes
    /// The paths that may carry the traffic of one that has failed; empty: no detours.
    std::vector<std::string> detour_over{};

    friend bool operator==(const RecoveryPolicy&, const RecoveryPolicy&) = default;
};

}  // namespace inquest
