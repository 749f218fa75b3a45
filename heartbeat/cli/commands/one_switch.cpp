#include "heartbeat/cli/commands/one_switch.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>

namespace inquest::cli {

bool may_span_switches(const std::string& fate) {
    return fate.starts_with("bond-") || fate.starts_with("fabric-") || fate == "ovs";
}

bool has_one_switch(const ClusterState& state) {
    std::map<std::size_t, int> ends;  // by path
    int ends_min = 0;
    for (const AgreedMember& member : state.members) {
        for (const PathAddress& one : member.addresses)
            ends_min = std::max(ends_min, std::min(++ends[one.path.value], 2));
    }
    std::set<std::string> fates;
    for (std::size_t index = 0; index < state.paths.size(); ++index) {
        // A path that only one of several members has carries no heartbeats.
        const AgreedPath& path = state.paths[index];
        if (path.admin == Switched::on && ends[index] >= ends_min) fates.insert(path.fate);
    }
    return fates.size() == 1 && !may_span_switches(*fates.begin());
}

bool is_stopped_by_switch_reboot(const ClusterState& state) {
    return has_one_switch(state) && state.timing.lease < switch_reboot_lease;
}

}  // namespace inquest::cli
