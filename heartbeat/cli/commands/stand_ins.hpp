// Which paths could stand in for others, and what that means for the storage. For `setup` and
// `doctor`. Pure.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::cli {

/// What the members' addresses are used for.
struct AddressUses {
    std::set<std::string> storage{};  ///< Ceph's daemons have them; empty: no Ceph is known
    std::set<std::string> guests{};   ///< guests share their networks
};

/// The candidates for `detour_over`.
struct StandIns {
    std::vector<std::string> plain{};
    std::vector<std::string> exposing{};  ///< they would take storage traffic past the guests
};

/// Where no Ceph is known, each network without guests may get the storage later.
StandIns stand_ins(const ClusterState& state, const AddressUses& uses);

/// A row for each path that has Ceph's `servers` behind one switch, and could have a detour.
api::Checks storage_detour_checks(const ClusterState& state, const std::set<std::string>& servers);

}  // namespace inquest::cli
