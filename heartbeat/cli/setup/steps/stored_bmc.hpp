// Judges a BMC that the cluster already has for this node. Its name proves nothing: the machine may
// have been replaced.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <cstdint>
#include <vector>

namespace inquest::cli::setup {

/// The BMCs in the node's levels; without levels, the one that they would get. One with the address
/// of the answer file comes first.
std::vector<FenceDevice> stored_bmcs(const Session& session, const ClusterState& state,
                                     const AgreedMember& self);

/// True if a BMC of the node's name may be that of a removed node.
bool may_be_inherited(const ClusterState& state, const AgreedMember& self);

enum class StoredBmc : std::uint8_t { keep, replace, remove };

/// Tests the device, unless the answer file names another.
StoredBmc judge_stored_bmc(const Session& session, const ClusterState& state,
                           const AgreedMember& self, const FenceDevice& device);

/// Removes the node's levels that need the device, and the device unless another node needs it.
void remove_stored_bmc(const Session& session, MemberId self, const FenceDevice& device);

}  // namespace inquest::cli::setup
