// The paths that `inquest setup` proposes for the hardware that it finds.
#include "heartbeat/cli/setup/path_proposals.hpp"

#include <doctest/doctest.h>

#include <string>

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

    std::string proposed() const {
        std::string text;
        for (const PathProposal& path : propose_paths(*this))
            text += path.is_recommended ? path.name + "=" + path.address + "@" + path.fate + " "
                                        : "(" + path.remark + ") ";
        return text;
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
    server.add(7, {.name = "ib0", .kind = "ipoib"}, "203.0.113.1");
    server.add(8, {.name = "virbr0", .kind = "bridge"}, "2001:db8::1");
    server.add(9, {.name = "vnet0", .kind = "tun", .master = LinkIndex(8)}, "fe80::1");
    server.rdma = {{.device = "mlx4_0", .layer = "InfiniBand", .interface = "ib0"}};
    server.disks = {"/dev/disk/by-id/wwn-0x1"};
    CHECK(server.proposed() ==
          "lan-a=192.0.2.1@bond-a leg-a=dev:eno1@sw-a leg-b=dev:eno2@sw-b (shares eno1 with lan-a) "
          "ib-a=rdma:203.0.113.1@sw-c (is overwritten if you choose it) ");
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
