// Devices that can be asked only over a network that fails together with the node.
#include "heartbeat/daemon/network/fence_networks.hpp"

#include "netmon/network.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::daemon::fence_networks_test {
namespace {

using namespace inquest::test;

constexpr netmon::LinkIndex lan{2};
constexpr netmon::LinkIndex office{3};

netmon::Table host() {
    netmon::Table table;
    table.put(netmon::Link{.index = lan, .name = "eth0"});
    table.put(netmon::Link{.index = office, .name = "eth1"});
    table.put(netmon::Address{.link = lan, .text = "192.0.2.1", .prefix_bits = 25});
    table.put(netmon::Address{.link = office, .text = "192.0.2.200", .prefix_bits = 24});
    table.put(netmon::Address{.link = office, .text = "2001:db8::1", .prefix_bits = 61});
    return table;
}

std::string findings(const Told& told) {
    const netmon::Table table = host();
    const netmon::PathOnLink paths[] = {{"lan-a", table.link(lan)}};
    std::string text;
    for (const netmon::Finding& finding : fence_network_findings(told.state, table, paths))
        text += finding.name + ": " + finding.what + "; " + finding.remedy + "\n";
    return text;
}

}  // namespace

TEST_CASE("networks: whose an address is") {
    struct Row {
        const char* address;
        const char* link;
    };
    const Row rows[] = {{"192.0.2.126", "eth0"},
                        {"192.0.2.129", "eth1"},
                        {"198.51.100.1", ""},
                        {"2001:db8:0:7::9", "eth1"},
                        {"2001:db8:0:8::9", ""},
                        {"pdu.example", ""},
                        {"", ""}};
    const netmon::Table table = host();
    for (const Row& row : rows) {
        CAPTURE(row.address);
        const netmon::Link* link = netmon::link_to(table, row.address);
        CHECK((link == nullptr ? "" : link->name) == row.link);
    }
}

TEST_CASE("fence networks: only where nothing but the device could help") {
    Told told = fenced_cluster();
    FenceDevice strip{.name = "pdu-a", .agent = "fence_apc"};
    strip.options = {{"ipaddr", "192.0.2.200"}};
    strip.plugs = {{id(3), "7"}};
    told.accept(FenceDeviceSet{strip});
    SUBCASE("a BMC on the path's network") {
        told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
        CHECK(findings(told) ==
              "fencing over lan-a: bmc-n3 can be reached only over the network of lan-a: if it "
              "fails together with a node, that node cannot be powered off; add `self` as the last "
              "level of n3, or give the devices their own network (docs/reference/fencing.md)\n");
    }
    SUBCASE("one on another") {
        told.accept(FencePlanSet{id(3), plan({"pdu-a"})});
        CHECK(findings(told) == "");
    }
    SUBCASE("its watchdog needs no network") {
        told.accept(FencePlanSet{id(3), plan({"bmc-n3", "self"})});
        CHECK(findings(told) == "");
    }
}

}  // namespace inquest::daemon::fence_networks_test
