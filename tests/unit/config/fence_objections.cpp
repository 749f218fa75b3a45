// The devices whose "off" is no proof: by their agent, their plugs or their address.
#include "heartbeat/config/fence_objections.hpp"

#include "heartbeat/core/cluster/fence_attempt.hpp"

#include <doctest/doctest.h>

#include <set>
#include <sstream>

namespace inquest::config::fence_objections_test {
namespace {

const MemberId n1(1);
const MemberId n2(2);

/// Returns the objection to n1's device; n2 has the other one.
std::string objection(FenceDevice of_n1, FenceDevice of_n2 = {}) {
    of_n1.name = "one";
    of_n2.name = "two";
    ClusterConfig cluster;
    cluster.devices = {of_n1, of_n2};
    for (const MemberId id : {n1, n2}) {
        MemberConfig member;
        member.id = id;
        member.fence.levels = {FenceLevel{FenceMethod{.device = id == n1 ? "one" : "two"}}};
        cluster.members.push_back(member);
    }
    const auto found = config_error_of(of_n1, n1, cluster);
    return found ? found->line() : "";
}

FenceDevice device_at(const char* agent, const char* ip, const char* port = "",
                      std::vector<FencePlug> plugs = {}) {
    return {.agent = agent, .options = {{"ip", ip}, {"ipport", port}}, .plugs = std::move(plugs)};
}

TEST_CASE("fence objections: fence_ceph needs addresses of the node's own, and pools") {
    struct Row {
        const char* plug;
        const char* covers;
        const char* option;
        const char* objection;
    };
    const Row rows[] = {
        {"192.0.2.1, 2001:db8::1", "rbd:vms", "mon_host", ""},
        {"", "rbd:vms", "mon_host", "a plug is missing"},
        {"n1.example.org", "rbd:vms", "mon_host", "no IP address"},
        {"192.0.2.0/24", "rbd:vms", "mon_host", "no IP address"},
        {"192.0.2.1,2001:DB8:0::2", "rbd:vms", "mon_host", "the wrong node"},
        {"192.0.2.1", "wwn:0x5000", "mon_host", "cannot cover"},
        {"192.0.2.1", "rbd:vms/web", "mon_host", "cannot cover"},
        {"192.0.2.1", "rbd:vms", "key", "exposed"},
    };
    for (const Row& row : rows) {
        const std::string found = objection({.agent = "fence_ceph",
                                             .proves = FenceProof::storage,
                                             .options = {{row.option, "a"}},
                                             .plugs = {{n1, row.plug}, {n2, "2001:db8::2"}},
                                             .covers = {row.covers}});
        CAPTURE(found);
        CHECK(found.find(row.objection) != std::string::npos);
        CHECK(found.empty() == (*row.objection == '\0'));
    }
}

TEST_CASE("fence objections: the machines of one Redfish BMC differ by their URIs") {
    const auto at = [](const char* uri, const char* agent = "fence_redfish") {
        FenceDevice device = device_at(agent, "192.0.2.9");
        device.options.push_back({"systems_uri", uri});
        return device;
    };
    const char* const first = "/redfish/v1/Systems/1";
    CHECK(objection(at(first), at("/redfish/v1/Systems/2")) == "");
    CHECK(objection(at(first), at(first)) != "");
    CHECK(objection(at(first), at("/redfish/v1/systems/1/")) != "");
    CHECK(objection(at(first), device_at("fence_redfish", "192.0.2.9")) != "");
    CHECK(objection(at(first), at("/redfish/v1/Systems/2", "fence_ipmilan")) != "");
}

TEST_CASE("fence objections: each of the 84 agents of fence-agents has its kind") {
    const std::pair<AgentKind, const char*> rows[] = {
        {AgentKind::controller,
         "alom amt drac idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_mp ilo_ssh "
         "imm ipmilan ipmilanplus redfish rsa rsb "},
        {AgentKind::outlets,
         "aliyun apc apc_snmp aws azure_arm bladecenter cdu cisco_ucs cyberpower_ssh docker "
         "drac5 eaton_snmp ecloud emerson eps gce hds_cb hpblade ibm_powervs ibm_vpc ibmblade "
         "ibmz ilo_moonshot intelmodular ipdu ironic kubevirt ldom lindypdu lpar netio openstack "
         "powerman pve raritan raritan_px3 rhevm skalar tripplite_snmp vbox virsh vmware "
         "vmware_rest vmware_soap vmware_vcloud wti xenapi zvmip "},
        {AgentKind::storage, "brocade cisco_mds ifmib mpath sanbox2 scsi "},
        {AgentKind::no_proof,
         "ack_manual compute crosslink dummy evacuate heuristics_ping kdump ovh rcd_serial sbd "},
    };
    std::set<std::string> all;
    for (const auto& row : rows) {
        const AgentKind kind = row.first;
        std::istringstream names(row.second);
        for (std::string name; names >> name;) {
            CAPTURE(name);
            all.insert(name);
            FenceDevice device{.agent = "fence_" + name};
            CHECK(kind_of_agent(device.agent) == kind);
            CHECK(objection(device).empty() ==
                  (kind == AgentKind::controller || kind == AgentKind::outlets));
            device.plugs = {{n1, "1"}};
            CHECK(objection(device).empty() == (kind == AgentKind::outlets));
            CHECK(objection(device).size() <= fence_why_bytes_max);
            device.proves = FenceProof::storage;
            CHECK(objection(device).empty() ==
                  (kind == AgentKind::outlets || kind == AgentKind::storage));
        }
    }
    CHECK(all.size() == 84);
    for (const char* other : {"fence_own", "fence_ipmi", "fence_", ""})
        CHECK(kind_of_agent(other) == AgentKind::unknown);
}

TEST_CASE("fence objections: an address belongs to one node, whichever agent asks") {
    const FenceDevice bmc = device_at("fence_ipmilan", "bmc.example");
    const FenceDevice outlet = device_at("fence_apc", "192.0.2.9", "", {{n1, "1"}});
    const FenceDevice by_plug{.agent = "fence_ipmilan",
                              .options = {{"port_as_ip", "1"}},
                              .plugs = {{n1, "192.0.2.1"}, {n2, "bmc.example"}}};
    struct Row {
        std::string why;
        FenceDevice one;
        FenceDevice two;
        bool collides;
    };
    const Row rows[] = {
        {"another agent", bmc, device_at("fence_redfish", "BMC.example"), true},
        {"its standard port", bmc, device_at("fence_redfish", "bmc.example", "443"), true},
        {"a forwarded port", bmc, device_at("fence_idrac", "bmc.example", "6230"), false},
        {"another address", bmc, device_at("fence_ipmilan", "192.0.2.2"), false},
        {"the address as a plug", bmc, by_plug, true},
        {"an address for each", by_plug, by_plug, false},
        {"the same outlet", outlet, device_at("fence_apc_snmp", "192.0.2.9", "", {{n2, "1"}}),
         true},
        {"another outlet", outlet, device_at("fence_apc", "192.0.2.9", "", {{n2, "2"}}), false},
        {"the other node has no plug yet", outlet, outlet, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(objection(row.one, row.two).empty() == !row.collides);
    }
}

}  // namespace
}  // namespace inquest::config::fence_objections_test
