#include "heartbeat/core/settings/fence_agents.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace inquest {
namespace {

// The lists hold the agents of fence-agents 4.12 and our fence_ceph, each without this prefix and
// with a space after it.
constexpr std::string_view prefix = "fence_";

constexpr std::string_view controllers =
    "alom amt drac idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_mp ilo_ssh imm "
    "ipmilan ipmilanplus redfish rsa rsb ";

/// The metadata of powerman and vmware offers `port_as_ip`, but their code switches the plug.
constexpr std::string_view with_outlets =
    "aliyun apc apc_snmp aws azure_arm bladecenter cdu cisco_ucs cyberpower_ssh docker drac5 "
    "eaton_snmp ecloud emerson eps gce hds_cb hpblade ibm_powervs ibm_vpc ibmblade ibmz "
    "ilo_moonshot intelmodular ipdu ironic kubevirt ldom lindypdu lpar netio openstack powerman "
    "pve raritan raritan_px3 rhevm skalar tripplite_snmp vbox virsh vmware vmware_rest "
    "vmware_soap vmware_vcloud wti xenapi zvmip ";

constexpr std::string_view power_strips =
    "apc apc_snmp cdu cyberpower_ssh eaton_snmp emerson eps ipdu lindypdu netio powerman raritan "
    "raritan_px3 tripplite_snmp wti ";

constexpr std::string_view of_storage = "brocade ceph cisco_mds ifmib mpath sanbox2 scsi ";

constexpr std::array<std::pair<std::string_view, std::string_view>, 10> without_proof{{
    {"fence_ack_manual", "it only relays a manual confirmation, as `inquest confirm-off` does"},
    {"fence_compute", "it only marks the host as down in OpenStack"},
    {"fence_crosslink", "it says off when a ping gets no answer, as after a cut cable"},
    {"fence_dummy", "it only writes a state into a file"},
    {"fence_evacuate", "it only asks OpenStack to start instances elsewhere"},
    {"fence_heuristics_ping", "it only pings, and switches nothing"},
    {"fence_kdump", "it only waits for a message from a crash kernel"},
    {"fence_ovh", "it boots a rescue system and cannot read the power state"},
    {"fence_rcd_serial", "it pulses a reset line and cannot read the power state"},
    {"fence_sbd", "its status only reads back the message that it wrote to the disk"},
}};

bool is_listed(std::string_view agent, std::string_view list) {
    if (!agent.starts_with(prefix)) return false;
    for (; !list.empty(); list.remove_prefix(list.find(' ') + 1)) {
        if (list.substr(0, list.find(' ')) == agent.substr(prefix.size())) return true;
    }
    return false;
}

bool makes_plug_the_address(const FenceOption& option) {
    const std::string& value = option.value;
    return option.name == "port_as_ip" &&
           (value == "1" || value == "true" || value == "yes" || value == "on");
}

}  // namespace

AgentKind kind_of_agent(std::string_view agent) {
    if (is_listed(agent, controllers)) return AgentKind::controller;
    if (is_listed(agent, with_outlets)) return AgentKind::outlets;
    if (is_listed(agent, of_storage)) return AgentKind::storage;
    return objection_to_agent(agent) ? AgentKind::no_proof : AgentKind::unknown;
}

bool may_switch_outlets(std::string_view agent) {
    return is_listed(agent, power_strips) || kind_of_agent(agent) == AgentKind::unknown;
}

bool may_shut_network_ports(std::string_view agent) {
    return agent == "fence_ifmib" || kind_of_agent(agent) != AgentKind::storage;
}

std::optional<FenceConfigError> objection_to_agent(std::string_view agent) {
    for (const auto& [name, why] : without_proof) {
        if (name == agent)
            return FenceConfigError{std::string(agent) + " proves nothing", std::string(why),
                                    "choose an agent that switches the power, or the level `self`"};
    }
    return std::nullopt;
}

std::optional<FenceConfigError> objection_to_plugs(std::string_view agent,
                                                   std::span<const FenceOption> options) {
    if (std::any_of(options.begin(), options.end(), makes_plug_the_address)) return std::nullopt;
    return FenceConfigError{
        std::string(agent) + " ignores its plugs", "it switches the machine at `ip` for every node",
        "describe a device without plugs for each node, or set port_as_ip = true and "
        "write addresses as plugs"};
}

}  // namespace inquest
