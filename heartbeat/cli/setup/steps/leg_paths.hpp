// Finds the legs of the bonds that Inquest could mend on this host, and a path for each. Pure.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "netmon/table.hpp"

#include <string>
#include <vector>

namespace inquest::cli::setup {

struct LegPath {
    PathId id;  ///< it lies beyond the cluster's paths if the path is new
    AgreedPath path;
    std::string address;     ///< such as "dev:eno1"
    bool is_set_up = false;  ///< the member has that address already
};

/// Returns ":vlan7" if `top` sends through that leg with this tag, since the switch may then drop
/// untagged frames. It is empty otherwise.
std::string leg_tag(const netmon::Table& network, const netmon::Link& top, const netmon::Link& leg);

/// Covers the active-backup bonds below the member's IP paths. A leg joins the path on which
/// another member has a port of its name, or else the first free one of leg-a, leg-b and so on.
std::vector<LegPath> leg_paths(const ClusterState& state, const AgreedMember& self,
                               const netmon::Table& network);

bool is_mendable_leg(const netmon::Table& network, const netmon::Link& port);

}  // namespace inquest::cli::setup
