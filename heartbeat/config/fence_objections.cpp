#include "heartbeat/config/fence_objections.hpp"

#include "heartbeat/config/ceph_device.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace inquest::config {
namespace {

/// One controller answers on all of these: ssh, telnet, http, SNMP, https, IPMI, AMT. Another port
/// may be forwarded to another machine.
constexpr std::array<std::string_view, 7> standard_ports{"22",  "23",  "80",   "161",
                                                         "443", "623", "16992"};

/// The switch that an order reaches.
struct Switch {
    std::string address;  ///< empty: the options name none
    std::string port;     ///< empty: a standard one
    std::string plug;     ///< empty: the whole machine at that address
};

std::string ascii_lower_case(std::string text) {
    for (char& letter : text) {
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    }
    return text;
}

Switch switch_of(const FenceDevice& device, MemberId target) {
    Switch found;
    for (const FenceOption& option : device.options) {
        if (option.name == "ip" || option.name == "ipaddr") found.address = option.value;
        if (option.name == "ipport" || option.name == "udpport") found.port = option.value;
    }
    for (const FencePlug& plug : device.plugs) {
        if (plug.member == target) found.plug = plug.plug;
    }
    const bool plug_is_address = !objection_to_plugs(device.agent, device.options);
    if (plug_is_address && !found.plug.empty()) found.address = std::exchange(found.plug, "");
    if (std::string uri = redfish_system(device); !uri.empty()) found.plug = std::move(uri);
    if (std::count(standard_ports.begin(), standard_ports.end(), found.port) != 0)
        found.port.clear();
    found.address = ascii_lower_case(found.address);
    return found;
}

bool overlap(const Switch& one, const Switch& other) {
    return !one.address.empty() && one.address == other.address && one.port == other.port &&
           (one.plug == other.plug || one.plug.empty() || other.plug.empty());
}

/// A device that lacks this node's plug switches nothing, and takes no other node's outlet away.
bool lacks_plug(const FenceDevice& device, const Switch& reached) {
    return reached.plug.empty() && !device.plugs.empty() &&
           kind_of_agent(device.agent) != AgentKind::controller;
}

template <typename Cluster>
std::optional<FenceConfigError> objection_in(const Cluster& cluster, const FenceDevice& device,
                                             MemberId target) {
    if (auto objection = objection_to_agent(device.agent)) return objection;
    if (device.proves == FenceProof::power && kind_of_agent(device.agent) == AgentKind::storage)
        return FenceConfigError{device.agent + " does not control power",
                                "it cuts a node off from its storage",
                                "set proves = \"storage\", or choose another agent"};
    if (!device.plugs.empty() && kind_of_agent(device.agent) == AgentKind::controller) {
        if (auto objection = objection_to_plugs(device.agent, device.options)) return objection;
    }
    if (device.agent == ceph_agent) return objection_to_ceph(device, target);
    const Switch own = switch_of(device, target);
    if (lacks_plug(device, own)) return std::nullopt;
    for (const auto& member : cluster.members) {
        for (const FenceDevice& other : cluster.devices) {
            if (member.id == target || !names_device(member.fence, other.name)) continue;
            const Switch theirs = switch_of(other, member.id);
            if (lacks_plug(other, theirs) || !overlap(own, theirs)) continue;
            return FenceConfigError{
                "it may switch off the wrong machine",
                other.name + " switches " + member.name + " at the same address, " + own.address,
                "give each node its own address or plug"};
        }
    }
    return std::nullopt;
}

}  // namespace

std::optional<FenceConfigError> config_error_of(const FenceDevice& device, MemberId target,
                                                const ClusterConfig& cluster) {
    return objection_in(cluster, device, target);
}

std::optional<FenceConfigError> config_error_of(const FenceDevice& device, MemberId target,
                                                const ClusterState& cluster) {
    return objection_in(cluster, device, target);
}

std::string redfish_system(const FenceDevice& device) {
    const auto option = std::ranges::find(device.options, "systems_uri", &FenceOption::name);
    if (device.agent != "fence_redfish" || option == device.options.end()) return "";
    // Many BMCs ignore the case of a URI, and a slash at its end.
    return ascii_lower_case(option->value.substr(0, option->value.find_last_not_of('/') + 1));
}

bool names_device(const FenceTopology& plan, const std::string& device) {
    return std::any_of(plan.levels.begin(), plan.levels.end(), [&](const FenceLevel& level) {
        return std::any_of(level.begin(), level.end(),
                           [&](const FenceMethod& part) { return part.device == device; });
    });
}

}  // namespace inquest::config
