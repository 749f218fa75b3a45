// Words the facts of a Ceph cluster for `doctor` and `explain`. They are evidence for people, and
// no verdict rests on them. Pure.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "vmguard/ceph/cluster_state.hpp"

#include <string>

namespace inquest::cli {

/// `device`: the fence_ceph device of that cluster; nullptr: it has none.
api::Checks ceph_checks(const ceph::Cluster& ceph, const FenceDevice* device,
                        const ClusterState& state, const AgreedMember& self);

/// "Ceph still hears n3: mon.c and osd.4"
std::string ceph_evidence(const ceph::Cluster& ceph, const FenceDevice* device,
                          const AgreedMember& node);

}  // namespace inquest::cli
