#include "heartbeat/daemon/network/fence_networks.hpp"

#include "netmon/bonds.hpp"
#include "netmon/network.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

namespace inquest::daemon {
namespace {

/// What fence agents call the address of their device, now and formerly. Empty: it has none.
std::string address_of(const FenceDevice& device) {
    for (const FenceOption& option : device.options)
        if (option.name == "ip" || option.name == "ipaddr") return option.value;
    return "";
}

bool needs_devices(const FenceTopology& plan) {
    return std::all_of(plan.levels.begin(), plan.levels.end(), has_device);
}

struct Dependent {
    std::set<std::string> devices;
    std::set<std::string> nodes;
};

std::string listed(const std::set<std::string>& names) {
    return netmon::listed({names.begin(), names.end()});
}

Dependent dependent_on(const ClusterState& state, const netmon::Table& table,
                       const netmon::Link& link) {
    Dependent found;
    for (const AgreedMember& member : state.members) {
        if (!needs_devices(member.fence)) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceMethod& part : level) {
                const FenceDevice* device = state.device(part.device);
                if (device == nullptr || netmon::link_to(table, address_of(*device)) != &link)
                    continue;
                found.devices.insert(device->name);
                found.nodes.insert(member.name);
            }
        }
    }
    return found;
}

}  // namespace

std::vector<netmon::Finding> fence_network_findings(const ClusterState& state,
                                                    const netmon::Table& table,
                                                    std::span<const netmon::PathOnLink> paths) {
    std::vector<netmon::Finding> findings;
    for (const netmon::PathOnLink& path : paths) {
        const Dependent found = dependent_on(state, table, *path.link);
        if (found.devices.empty()) continue;
        findings.push_back(
            {"fencing over " + path.path,
             fmt::format("{} can be reached only over the network of {}: if it fails together with "
                         "a node, that node cannot be powered off",
                         listed(found.devices), path.path),
             fmt::format("add `self` as the last level of {}, or give the devices their own "
                         "network (docs/reference/fencing.md)",
                         listed(found.nodes))});
    }
    return findings;
}

}  // namespace inquest::daemon
