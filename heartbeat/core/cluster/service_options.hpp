// The options of a VM that concern its service: the reaction to lost storage and a lost network,
// its health check, its start order, and its wishes for placement. They are stored as named options
// (vm_options.hpp).
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace inquest {

struct ClusterState;

inline constexpr std::size_t start_dependencies_max = 16;
inline constexpr std::size_t preferred_nodes_max = 16;
inline constexpr Duration health_timeout_min = std::chrono::seconds(10);
/// The longest value of each duration below.
inline constexpr Duration service_time_max = std::chrono::hours(24);

/// Durations are stored in whole seconds.
struct ServiceOptions {
    std::optional<OnStorageLoss> on_storage_loss{};  ///< nothing: as the cluster's policy says
    std::optional<OnNetworkLoss> on_network_loss{};  ///< the same
    std::string health{};                            ///< as in health_check.hpp; empty: none
    Duration health_timeout = std::chrono::seconds(60);
    std::vector<VmUuid> after{};  ///< ascending; those that are no longer guarded do not count
    /// One of `after` is up once it has run this long. Nothing: once it is healthy, or, if it has
    /// no health check, once it runs.
    std::optional<Duration> after_delay{};
    Duration after_timeout = std::chrono::minutes(5);  ///< then the VM starts anyway
    std::vector<MemberId> prefer{};                    ///< the best first
    bool failback = false;
    std::string spread{};    ///< a group whose VMs avoid each other where they can
    std::string together{};  ///< a group whose VMs share a node where they can

    friend bool operator==(const ServiceOptions&, const ServiceOptions&) = default;
};

ServiceOptions service_options(const VmSettings& settings);
void set_service_options(VmSettings& settings, const ServiceOptions& options);
void set_preferred_nodes(VmSettings& settings, const std::vector<MemberId>& nodes);

/// The VM's own choice, or else the cluster's.
OnStorageLoss on_storage_loss(const ClusterState& state, const GuardedVm& vm);
OnNetworkLoss on_network_loss(const ClusterState& state, const GuardedVm& vm);

RecoveryPolicy recovery_policy(const ClusterState& state);

}  // namespace inquest
