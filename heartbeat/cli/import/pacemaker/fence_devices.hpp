// A stonith resource becomes fence devices.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/locations.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <tl/expected.hpp>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::importing::pacemaker {

struct Stonith {
    /// Several where a node has several outlets, none for sbd or a person.
    std::vector<FenceDevice> devices;
    std::string secrets;                        ///< the text of their secrets file
    std::map<std::string, FenceLevel> methods;  ///< by member: all of them must succeed
    std::map<std::string, Duration> delays;     ///< by member
};

struct StonithContext {
    const Cib& cib;
    const ClusterState& cluster;
    const Locations& locations;
    Duration timeout;
    std::set<std::string> names{};  ///< of the devices so far
};

/// `in_levels_of`: the nodes whose fencing levels name it. The error says why it is left out.
tl::expected<Stonith, std::string> read_stonith(const std::string& id, const Words& in_levels_of,
                                                StonithContext& context, Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
