#include "heartbeat/cli/commands/one_switch.hpp"

#include <set>

namespace inquest::cli {

bool may_span_switches(const std::string& fate) {
    return fate.starts_with("bond-") || fate.starts_with("fabric-") || fate == "ovs";
}

bool has_one_switch(const ClusterState& state) {
    std::set<std::string> fates;
    for (const AgreedPath& path : state.paths) {
        if (path.admin == Switched::on) fates.insert(path.fate);
    }
    return fates.size() == 1 && !may_span_switches(*fates.begin());
}

bool is_stopped_by_switch_reboot(const ClusterState& state) {
    return has_one_switch(state) && state.timing.lease < switch_reboot_lease;
}

}  // namespace inquest::cli
