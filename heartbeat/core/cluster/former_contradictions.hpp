// Keeps a contradiction with the device's agent, address and plug, when the device or its member
// leaves the configuration. From cluster level 5 on.
//
// It returns when the same member uses that outlet again, or one that has joined since its removal.
// Any other member may have been the outlet's true machine all along.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <string>
#include <vector>

namespace inquest {

/// True unless the two differ in their agent, their address or that member's plug.
bool switch_same_machine(const ClusterState& state, const FenceDevice& a, const FenceDevice& b,
                         MemberId member);

/// Before the device is replaced by `next`, or dropped.
void keep_contradictions(ClusterState& state, const FenceDevice& device, const FenceDevice* next);
/// Before the member is removed.
void keep_contradictions(ClusterState& state, const AgreedMember& member);
/// After a change of a device or a plan.
void restore_contradictions(ClusterState& state);
/// The device is confirmed for that member, or trusted again.
void forget_former(ClusterState& state, MemberId member, const std::string& device);

/// The members that fell silent at the device's order are heard again.
void keep_ended_doubt(ClusterState& state, MemberId member, Contradiction known);
/// True if one of them has done so before, in the member's present condemnation.
bool has_silenced_before(const ClusterState& state, const AgreedMember& member,
                         const std::string& device, const std::vector<MemberId>& silenced);

}  // namespace inquest
