// Keeps a contradiction with the device's agent, address and plug, when the device or its member
// leaves the configuration. From cluster level 5 on.
//
// It returns when the same member uses that outlet again, or one that has joined since its removal.
// Any other member may have been the outlet's true machine all along.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>
#include <string>

namespace inquest {

/// A digest of all that chooses the machine which the device switches for that member. It is
/// stored, so it must never change.
std::uint64_t outlet_of(const FenceDevice& device, MemberId member);

/// Before the device is replaced by `next`, or dropped.
void keep_contradictions(ClusterState& state, const FenceDevice& device, const FenceDevice* next);
/// Before the member is removed.
void keep_contradictions(ClusterState& state, const AgreedMember& member);
/// After a change of a device or a plan.
void restore_contradictions(ClusterState& state);
/// The device is confirmed for that member, or trusted again.
void forget_former(ClusterState& state, MemberId member, const std::string& device);

}  // namespace inquest
