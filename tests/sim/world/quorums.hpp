// The votes of corosync and Ceph as one machine counts them (vmguard/guard_quorums.cpp).
#pragma once

#include "heartbeat/wire/local/guard_status.hpp"
#include "tests/sim/world/ceph_cluster.hpp"
#include "tests/sim/world/corosync.hpp"

#include <vector>

namespace inquest::sim {

std::vector<wire::Quorum> quorums_of(const CephView& ceph, const CorosyncView& corosync);

}  // namespace inquest::sim
