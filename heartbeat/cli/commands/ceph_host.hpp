// Asks the Ceph clusters of this node for `doctor` and `explain`: those of the fence_ceph devices,
// or else the one of ceph.conf.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/cli/client/asking.hpp"

namespace inquest::cli {

bool has_ceph_configuration();

void add_ceph_checks(const Command& command, api::Checks& checks);

/// Adds to the reasons of an explanation about a node.
void add_ceph_evidence(const Command& command, Json& explanation);

}  // namespace inquest::cli
