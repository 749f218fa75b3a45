// Finds the devices whose "off" would not prove that a given node is off. Pure.
//
// These are no rules of the ledger or of cluster.toml, so an agreed configuration with such a
// device still loads. `inquest config push` refuses a new one, and inquestd never asks it.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"

#include <optional>
#include <string>

namespace inquest::config {

std::optional<FenceConfigError> config_error_of(const FenceDevice& device, MemberId target,
                                                const ClusterConfig& cluster);
std::optional<FenceConfigError> config_error_of(const FenceDevice& device, MemberId target,
                                                const ClusterState& cluster);

/// The machine that a Redfish device selects at its BMC, in a form to compare; empty: none.
std::string redfish_system(const FenceDevice& device);

/// Does a level of the plan name this device?
bool names_device(const FenceTopology& plan, const std::string& device);

}  // namespace inquest::config
