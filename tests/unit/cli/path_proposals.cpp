// The paths that `inquest setup` proposes for the hardware that it finds.
#include "heartbeat/cli/setup/steps/path_proposals.hpp"

#include "heartbeat/cli/commands/bmc_port.hpp"
#include "heartbeat/cli/setup/steps/leg_paths.hpp"
#include "netmon/bonds.hpp"
#include "tests/unit/cli/board.hpp"
#include "tests/unit/netmon/drivers.hpp"
#include "tests/unit/netmon/rdma_sysfs.hpp"

#include <doctest/doctest.h>

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace inquest::cli::setup::path_proposals_test {
namespace {

using netmon::LinkIndex;

struct Server : Hardware {
    void add(int index, netmon::Link link, const std::string& address = "") {
        link.index = LinkIndex(index);
        link.carrier = netmon::Carrier::good;
        network.put(link);
        if (!address.empty())
            network.put(netmon::Address{.link = link.index, .text = address, .prefix_bits = 24});
    }

    void add(netmon::LinkMessage message, const std::string& address = "") {
        netmon::add_link(network, std::move(message), address);
    }

    /// A ConnectX-3 whose two ports are InfiniBand.
    void add_connectx3() {
        const netmon::RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, netmon::first_guid);
        sysfs.add_mlx4_infiniband(2, netmon::second_guid);
        rdma = sysfs.ports();
    }

    std::string proposed() const {
        std::string text;
        for (const PathProposal& path : propose_paths(*this))
            text += path.is_recommended ? path.name + "=" + path.address + "@" + path.fate + " "
                                        : "(" + path.remark + ") ";
        return text;
    }

    /// The proposals with their links, as the daemon lists them (links_of_path).
    api::Paths paths_reply() const {
        api::Paths reply;
        for (const PathProposal& path : propose_paths(*this)) {
            api::Path entry{.name = path.name, .fate = path.fate};
            const netmon::Link* const top = network.link(path.device);
            if (top == nullptr) throw std::logic_error("no link " + path.device);
            for (const netmon::Link* lower : netmon::foundation(network, *top))
                entry.local.links.push_back({.name = lower->name});
            reply.paths.push_back(std::move(entry));
        }
        return reply;
    }
};

}  // namespace

TEST_CASE("setup: a bridge over a bond, a VLAN on it, InfiniBand, libvirt's bridge and a LUN") {
    Server server;
    server.add(1, {.name = "lo"}, "127.0.0.1");
    server.add(2, {.name = "eno1", .master = LinkIndex(4)});
    server.add(3, {.name = "eno2", .master = LinkIndex(4)});
    server.add(4, {.name = "bond0",
                   .kind = "bond",
                   .master = LinkIndex(5),
                   .bond = netmon::Bond{.mode = netmon::BondMode::active_backup}});
    server.add(5, {.name = "br0", .kind = "bridge"}, "192.0.2.1");
    server.add(6, {.name = "bond0.7", .kind = "vlan", .lower = LinkIndex(4)}, "198.51.100.1");
    server.add(7, {.name = "ib0", .kind = "ipoib", .guid = netmon::first_guid}, "203.0.113.1");
    server.add(8, {.name = "virbr0", .kind = "bridge"}, "2001:db8::1");
    server.add(9, {.name = "vnet0", .kind = "tun", .master = LinkIndex(8)}, "fe80::1");
    server.rdma = {{.device = "mlx4_0", .layer = "InfiniBand", .guids = {netmon::first_guid}}};
    server.disks = {"/dev/disk/by-id/wwn-0x1"};
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@bond-a leg-a=dev:eno1@sw-a leg-b=dev:eno2@sw-b (shares eno1 with lan-a) "
          "ib-a=rdma:203.0.113.1@sw-c (is overwritten if you choose it) ");

    std::vector<PathProposal> paths = propose_paths(server);
    CHECK(may_have_two_switches({paths[0]}));
    put_on_one_switch(paths);
    CHECK_FALSE(may_have_two_switches(paths));
    std::string fates;
    for (const PathProposal& path : paths) fates += path.fate + " ";
    CHECK(fates == "sw-a sw-a sw-a sw-a sw-c san-a ");
}

TEST_CASE("setup: each leg of a bond that can be mended gets a path") {
    Server server;
    const auto set_bond = [&](const netmon::Bond& bond) {
        server.add(4, {.name = "bond0", .kind = "bond", .master = LinkIndex(5), .bond = bond});
    };
    server.add(2, {.name = "eno1", .master = LinkIndex(4)});
    server.add(3, {.name = "eno2", .master = LinkIndex(4)});
    set_bond({.mode = netmon::BondMode::active_backup});
    server.add(5, {.name = "br0", .kind = "bridge"}, "192.0.2.1");
    ClusterState state;
    state.paths = {{"lan", PathKind::udp, "bond-a"}};
    state.members = {{.addresses = {{PathId(0), "192.0.2.1"}}}, {}};
    const auto missing = [&] {
        std::string all;
        for (const LegPath& leg : leg_paths(state, state.members[0], server.network)) {
            if (!leg.is_set_up)
                all += leg.path.name + "=" + leg.address + "@" + leg.path.fate + " ";
        }
        return all;
    };
    CHECK(missing() == "leg-a=dev:eno1@leg-a leg-b=dev:eno2@leg-b ");
    state.paths[0].fate = "sw-a";
    CHECK(missing() == "leg-a=dev:eno1@sw-a leg-b=dev:eno2@sw-a ");

    netmon::LinkMessage vlan(6, "storage", netmon::up_and_running);
    vlan.put(IFLA_LINK, 5U).nest(IFLA_LINKINFO, [](netmon::LinkMessage& info) {
        info.put_text(IFLA_INFO_KIND, "vlan");
        info.nest(IFLA_INFO_DATA,
                  [](netmon::LinkMessage& data) { data.put(IFLA_VLAN_ID, std::uint16_t{9}); });
    });
    server.add(std::move(vlan), "198.51.100.1");
    state.members[0].addresses[0].address = "198.51.100.1";
    CHECK(missing() == "leg-a=dev:eno1:vlan9@sw-a leg-b=dev:eno2:vlan9@sw-a ");
    state.members[0].addresses[0].address = "192.0.2.1";

    state.paths.push_back({"upper", PathKind::l2, "top"});
    state.paths.push_back({"leg-a", PathKind::l2, "low"});
    state.members[1].addresses = {{PathId(1), "dev:eno1:vlan7"}, {PathId(2), "dev:eth9"}};
    CHECK(missing() == "upper=dev:eno1:vlan7@top leg-a=dev:eno2@low ");
    state.members[0].addresses.push_back({PathId(1), "dev:eno1:vlan7"});
    CHECK(missing() == "leg-a=dev:eno2@low ");

    set_bond({.mode = netmon::BondMode::active_backup, .arp_interval = 1s});
    CHECK(missing().empty());
}

TEST_CASE("setup: two igb ports in a bond below a VLAN-aware bridge, a ConnectX-3 and a BMC") {
    using namespace netmon;
    Server server;
    server.add(on_pci(leg_message(2, "eno1", up_and_running, {.bond = 6}), "0000:02:00.0"));
    server.add(
        on_pci(leg_message(3, "eno2", up_and_running, {.bond = 6, .state = BOND_STATE_BACKUP}),
               "0000:02:00.1"));
    server.add(bond_message(6, "bond0", {.active = 2}).put(IFLA_MASTER, 7U));
    SUBCASE("the address is on the bridge") {
        server.add(vlan_aware_bridge(7, "vmbr0"), "192.0.2.1");
    }
    SUBCASE("the address is on a VLAN of the bridge") {
        server.add(vlan_aware_bridge(7, "vmbr0"));
        server.add(vlan_message(8, "vmbr0.10", 7), "192.0.2.1");
    }
    server.add(virtual_link(9, "tap100i0", "tun").put(IFLA_MASTER, 7U));
    server.add(virtual_link(10, "fwpr101p0", "veth").put(IFLA_MASTER, 7U).put(IFLA_LINK, 11U));
    server.add(ipoib_message(4, "ibp1s0", first_guid), "203.0.113.1");
    server.add(ipoib_message(5, "ibp1s0d1", second_guid));
    server.add_connectx3();
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@bond-a leg-a=dev:eno1@sw-a leg-b=dev:eno2@sw-b "
          "ib-a=rdma:203.0.113.1@sw-c ");
    CHECK(propose_paths(server).back().remark == "InfiniBand card mlx4_0");
    CHECK(propose_paths(server).back().plain_address() == "203.0.113.1");
    CHECK(propose_paths(server).front().plain_address() == "192.0.2.1");

    const Board board("eno1", "eno2");
    // The ConnectX-3 comes first on the bus, but is no LAN port.
    board.put("0000:01:00.0/class", "0x028000");
    board.put("net/ibp1s0/type", std::to_string(ARPHRD_INFINIBAND));
    std::filesystem::create_symlink(board.root + "/0000:01:00.0",
                                    board.root + "/net/ibp1s0/device");
    CHECK(bmc_port_text(board.supermicro(" 01\n"), server.paths_reply()) ==
          "the BMC uses eno1, and so shares the failure domain of lan-a (bond-a) and leg-a (sw-a)");
}

TEST_CASE("setup: an IPoIB child gives an rdma path, and shares its parent's cable") {
    Server server;
    server.add(netmon::ipoib_child(5, "ib0.8001", netmon::first_guid, 4), "203.0.113.1");
    server.add(netmon::ipoib_message(4, "ib0", netmon::first_guid), "198.51.100.1");
    server.add_connectx3();
    CHECK(server.proposed() == "ib-a=rdma:203.0.113.1@sw-a (shares ib0 with ib-a) ");
}

TEST_CASE("setup: an IPoIB bond gives an rdma path, and no paths on its legs") {
    Server server;
    netmon::add_ipoib_bond(server.network, "203.0.113.1");
    server.add_connectx3();
    CHECK(server.proposed() == "ib-a=rdma:203.0.113.1@bond-a ");
}

TEST_CASE("setup: a RoCE port is named, and proposed as Ethernet") {
    const netmon::RdmaSysfs sysfs;
    sysfs.add_mlx5_roce("ens1f0np0");
    Server server;
    server.add(netmon::ethernet_port(2, "ens1f0np0", "0000:3b:00.0"), "192.0.2.1");
    server.rdma = sysfs.ports();
    CHECK(server.proposed() == "lan-a=192.0.2.1@sw-a ");
    CHECK(propose_paths(server).front().remark == "RoCE card mlx5_0");
}

TEST_CASE("setup: everything on Open vSwitch is one failure domain") {
    Server server;
    netmon::add_open_vswitch(server.network);
    server.add(netmon::ethernet_port(9, "eno3", "0000:00:1f.6"), "203.0.113.1");
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@ovs lan-b=198.51.100.1@ovs lan-c=203.0.113.1@sw-a ");
    const std::vector<PathProposal> paths = propose_paths(server);
    CHECK(paths.front().remark == "cannot see below Open vSwitch");
    CHECK(paths.back().remark.empty());
}

TEST_CASE("setup: one address on two ports is one routed path") {
    Server server;
    server.add(2, {.name = "ens18"}, "203.0.113.1");
    server.add(3, {.name = "ens19"}, "203.0.113.1");
    server.add(4, {.name = "ens20"}, "192.0.2.1");
    CHECK(server.proposed() == "lan-c=192.0.2.1@sw-c mesh-a=203.0.113.1@fabric-a ");
    CHECK(propose_paths(server).back().remark == "routed over ens18 and ens19");
}

TEST_CASE("setup: an address on a dummy is a path if its neighbours have routes") {
    Server server;
    server.add(2, {.name = "eno1"}, "192.0.2.1");
    server.add(3, {.name = "ens18"});
    server.add(4, {.name = "dummy_ceph", .kind = "dummy"}, "203.0.113.1");
    server.host_routes = {{.destination = {.to = "198.51.100.9"}, .by = LinkIndex(2)}};
    CHECK(server.proposed() == "lan-a=192.0.2.1@sw-a (has no route to another node) ");
    server.host_routes.push_back({.destination = {.to = "203.0.113.2"}, .by = LinkIndex(3)});
    server.network.put(
        netmon::Address{.link = LinkIndex(3), .text = "198.51.100.2", .prefix_bits = 31});
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@sw-a (is one link of a mesh) mesh-a=203.0.113.1@sw-b ");
    server.host_routes.push_back({.destination = {.to = "203.0.113.3"}, .by = LinkIndex(2)});
    CHECK(propose_paths(server).back().remark == "shares eno1 with lan-a");
}

TEST_CASE("setup: one switch is one failure domain, and one subnet is one path") {
    Server server;
    server.add(2, {.name = "eno1"}, "192.0.2.1");
    server.add(3, {.name = "eno2"}, "198.51.100.1");
    server.add(4, {.name = "eno3"}, "192.0.2.9");
    server.switches = {{.interface = "eno1", .chassis = "mac 1"},
                       {.interface = "eno2", .chassis = "mac 1"}};
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@sw-a lan-b=198.51.100.1@sw-a (is in the subnet of eno1) ");
}

TEST_CASE("setup: a node's second address is guessed from its first") {
    CHECK(guess_address("198.51.100.1", "192.0.2.23") == "198.51.100.23");
    CHECK(guess_address("2001:db8:2::1", "2001:db8:1::b") == "2001:db8:2::b");
    CHECK(guess_address("2001:db8:2::1", "192.0.2.23") == "");
    CHECK(guess_address("dev:eno1", "") == "dev:eno1");
}

}  // namespace inquest::cli::setup::path_proposals_test
