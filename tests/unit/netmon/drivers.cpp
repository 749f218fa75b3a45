// What netmon makes of the links of particular drivers.
#include "tests/unit/netmon/drivers.hpp"

#include "netmon/findings.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace inquest::netmon::drivers_test {

TEST_SUITE("netmon.drivers") {
    TEST_CASE("igb and e1000e: the card, and each damaged or missed frame once") {
        Table table;
        add_link(table,
                 ethernet_port(2, "eno1", "0000:02:00.0").put(IFLA_STATS64, igb_counters(5, 3)));
        add_link(table, ethernet_port(3, "eno2", "0000:02:00.1"));
        add_link(table,
                 ethernet_port(4, "eno3", "0000:00:1f.6").put(IFLA_STATS64, e1000e_counters(7, 2)));
        CHECK(table.link("eno1")->card == table.link("eno2")->card);
        CHECK(table.link("eno1")->counters.received_wrong == 5);
        CHECK(table.link("eno1")->counters.received_dropped == 3);
        const Link& onboard = *table.link("eno3");
        CHECK(onboard.card == "0000:00:1f");
        CHECK(onboard.counters.received_wrong == 7);
        CHECK(onboard.counters.received_dropped == 2);
        CHECK_FALSE(onboard.is_ipoib());
    }

    TEST_CASE("an IPoIB child may have a larger MTU than its parent, and shares its cable") {
        Table table;
        add_link(table, ipoib_message(4, "ib0", first_guid));
        add_link(table, ipoib_child(5, "ib0.8001", first_guid, 4));
        std::vector<PathOnLink> paths{{"ib-a", table.link("ib0.8001")}};
        CHECK(findings(table, paths).empty());
        paths.push_back({"ib-b", table.link("ib0")});
        const std::vector<Finding> found = findings(table, paths);
        REQUIRE(found.size() == 1);
        CHECK(found[0].what == "both go over ib0: they fail together");
    }

    TEST_CASE("Open vSwitch hides its uplinks, and joins all paths over it") {
        Table table;
        add_open_vswitch(table);
        add_link(table, vlan_message(7, "vmbr0.7", 5));
        add_link(table, ethernet_port(9, "eno3", "0000:00:1f.6"));
        const std::vector<PathOnLink> paths{{"lan-a", table.link("vmbr0.7")},
                                            {"lan-b", table.link("vlan50")},
                                            {"lan-c", table.link("eno3")}};
        const std::vector<Finding> found = findings(table, paths);
        REQUIRE(found.size() == 3);
        CHECK(found[0].name == "vmbr0");
        CHECK(found[0].what.starts_with("Inquest cannot see below Open vSwitch"));
        CHECK(found[1].name == "vlan50");
        CHECK(found[2].name == "lan-a and lan-b");
        CHECK(found[2].what == "both go over Open vSwitch: they fail together");
        CHECK(found[2].joins_paths);
    }

    TEST_CASE("Open vSwitch is a warning only until a path avoids it") {
        Table table;
        add_open_vswitch(table);
        add_link(table, ethernet_port(9, "eno3", "0000:00:1f.6"));
        std::vector<PathOnLink> paths{{"lan-a", table.link("vmbr0")}};
        CHECK(findings(table, paths).at(0).remedy == "add a path on a NIC outside Open vSwitch");
        paths.push_back({"lan-b", table.link("eno3")});
        const std::vector<Finding> found = findings(table, paths);
        REQUIRE(found.size() == 1);
        CHECK(found[0].remedy.empty());
    }

    TEST_CASE("the legs of an IPoIB bond on a dual-port card fail together") {
        Table table;
        add_ipoib_bond(table, "203.0.113.1");
        const std::vector<Finding> found = findings_of_bond(table, *table.link("bond1"));
        REQUIRE(found.size() == 1);
        CHECK(found[0].what.starts_with("ib0 and ib1 are ports of one card (0000:01:00)"));
    }
}

}  // namespace inquest::netmon::drivers_test
