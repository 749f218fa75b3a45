// Asks the Ceph clusters of this node for `doctor` and `explain`: those of the fence_ceph devices,
// or else the one of ceph.conf.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "vmguard/domain/rbd_image.hpp"

namespace inquest::cli {

bool has_ceph_configuration();

/// The lines of this node's secrets file for a fence_ceph device.
domain::CephLogin ceph_secrets(const Command& command, const FenceDevice& device);
/// As the agent logs in: by those lines, and else by the device's options.
domain::CephLogin ceph_login(const Command& command, const FenceDevice& device);

void add_ceph_checks(const Command& command, api::Checks& checks);

/// Adds to the reasons of an explanation about a node.
void add_ceph_evidence(const Command& command, Json& explanation);

}  // namespace inquest::cli
