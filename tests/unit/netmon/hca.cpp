// RDMA ports as the kernel's files show them, and the interfaces that belong to them.
#include "netmon/hca.hpp"

#include "netmon/findings.hpp"
#include "tests/unit/netmon/drivers.hpp"
#include "tests/unit/netmon/rdma_sysfs.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::netmon::hca_test {
namespace {

using Names = std::vector<std::string>;

std::string port_below(const std::vector<HcaPort>& ports, const Link* link) {
    const HcaPort* port = hca_port_of(ports, *link);
    return port == nullptr ? "none" : port->name();
}

}  // namespace

TEST_SUITE("netmon.hca") {
    TEST_CASE("mlx5 on InfiniBand: a GUID, and no interface in sysfs") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx5_infiniband(first_guid);
        sysfs.write("mlx5_0/ports/1/pkeys/1", "0x8001");
        const std::vector<HcaPort> ports = sysfs.ports();
        REQUIRE(ports.size() == 1);
        const HcaPort& port = ports.front();
        CHECK(port.name() == "mlx5_0 port 1");
        CHECK(port.is_up());
        CHECK(port.physical == "LinkUp");
        CHECK(port.layer == "InfiniBand");
        CHECK(port.rate == "100 Gb/sec (4X EDR)");
        CHECK(port.bytes_per_second() == 12'500'000'000);
        CHECK(port.lid == 42);
        CHECK(port.guids == std::vector{first_guid});
        CHECK(port.roce_interface.empty());
        CHECK(port.partitions == Names{"0xffff", "0x8001"});
        CHECK(port.gid_types == Names{"IB/RoCE v1"});
    }

    TEST_CASE("mlx5 on RoCE: sysfs names the interface") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx5_roce("ens1f0np0");
        sysfs.write("mlx5_0/ports/1/hw_counters/out_of_sequence", "9");
        Table table;
        add_link(table, ethernet_port(2, "ens1f0np0", "0000:3b:00.0"));
        const std::vector<HcaPort> ports = sysfs.ports();
        REQUIRE(ports.size() == 1);
        CHECK(ports[0].guids.empty());
        CHECK(ports[0].gid_types == Names{"IB/RoCE v1", "RoCE v2"});
        CHECK(summary_of(table, ports[0]).what ==
              "ens1f0np0 is ACTIVE at 25 Gb/sec (1X EDR); it has counted out_of_sequence 9");
    }

    TEST_CASE("mlx4 with one port of each kind: each interface finds its own") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        sysfs.add_mlx4_roce(2, "enp1s0d1");
        Table table;
        add_link(table, ethernet_port(2, "eno1", "0000:02:00.0"));
        add_link(table, ipoib_child(3, "storage", first_guid, 4));
        add_link(table, ipoib_message(4, "ibp1s0", first_guid));
        add_link(table, ethernet_port(5, "enp1s0d1", "0000:01:00.0"));
        add_link(table, ipoib_message(6, "ib9", second_guid));
        const std::vector<HcaPort> ports = sysfs.ports();
        REQUIRE(ports.size() == 2);
        CHECK(port_below(ports, table.link("ibp1s0")) == "mlx4_0 port 1");
        CHECK(port_below(ports, table.link("storage")) == "mlx4_0 port 1");
        CHECK(port_below(ports, table.link("enp1s0d1")) == "mlx4_0 port 2");
        CHECK(port_below(ports, table.link("eno1")) == "none");
        CHECK(port_below(ports, table.link("ib9")) == "none");
        CHECK(interface_of(table, ports[0]) == table.link("ibp1s0"));
        CHECK(interface_of(table, ports[1]) == table.link("enp1s0d1"));
    }

    TEST_CASE("an IPoIB bond sends on the port of its active leg") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        sysfs.add_mlx4_infiniband(2, second_guid);
        Table table;
        add_ipoib_bond(table, "203.0.113.1");
        const std::vector<HcaPort> ports = sysfs.ports();
        CHECK(port_below(ports, table.link("bond1")) == "mlx4_0 port 2");
        CHECK(interface_of(table, ports.at(1)) == table.link("ib1"));
    }

    TEST_CASE("a path's link and its port are each found from the other") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        sysfs.add_mlx4_infiniband(2, second_guid);
        sysfs.add_mlx5_roce("ens1f0np0");
        Table table;
        add_ipoib_bond(table, "203.0.113.1");
        add_link(table, ethernet_port(6, "ens1f0np0", "0000:3b:00.0"));
        add_link(table, vlan_message(7, "vlan7", 6));
        const std::vector<HcaPort> ports = sysfs.ports();
        const auto bearer = [&](const char* link, const char* bound_to) {
            const Bearer found = bearer_of(table, ports, table.link(link), bound_to);
            return (found.link == nullptr ? "none" : found.link->name) + " on " +
                   (found.port == nullptr ? "none" : found.port->name());
        };
        // An rdma path keeps its port until it has followed a failover.
        CHECK(bearer("bond1", "mlx4_0 port 1") == "bond1 on mlx4_0 port 1");
        CHECK(bearer("vlan7", "mlx5_0 port 1") == "vlan7 on mlx5_0 port 1");
        // An rdma path that is not bound yet, and one whose address is gone.
        CHECK(bearer("bond1", "") == "bond1 on mlx4_0 port 2");
        CHECK(bearer("gone", "mlx4_0 port 1") == "ib0 on mlx4_0 port 1");
        // Paths over sockets, and a disk.
        CHECK(bearer("bond1", "bond1") == "bond1 on mlx4_0 port 2");
        CHECK(bearer("ens1f0np0", "ens1f0np0") == "ens1f0np0 on none");
        CHECK(bearer("gone", "/dev/sdb") == "none on none");
    }

    TEST_CASE("an interface may use an alias GUID of its port") {  // ipoib_set_mac
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        sysfs.write("mlx4_0/ports/1/gids/2", "fe80:0000:0000:0000:0014:0500:0000:0007");
        Table table;
        add_link(table, ipoib_message(4, "ib0", Guid(0x0014'0500'0000'0007)));
        CHECK(port_below(sysfs.ports(), table.link("ib0")) == "mlx4_0 port 1");
    }

    TEST_CASE("the summary has the interface, the rate, and the errors under mlx4's names") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        Table table;
        const auto summary = [&] { return summary_of(table, sysfs.ports().at(0)).what; };
        CHECK(summary() == "ACTIVE at 56 Gb/sec (4X FDR); no errors counted");

        add_link(table, ipoib_message(4, "ib0", first_guid));
        sysfs.write("mlx4_0/ports/1/counters/symbol_error", "3");
        sysfs.write("mlx4_0/ports/1/hw_counters/sq_num_to", "2");
        CHECK(summary() ==
              "ib0 is ACTIVE at 56 Gb/sec (4X FDR); it has counted symbol_error 3 and sq_num_to 2");

        // show_pma_counter and show_hw_stats pass the firmware's error on.
        for (const HcaPort port = sysfs.ports().at(0); const HcaPort::Count& count : port.faults) {
            for (const char* folder : {"mlx4_0/ports/1/counters/", "mlx4_0/ports/1/hw_counters/"})
                sysfs.make_unreadable(folder + count.what);
        }
        CHECK(summary() ==
              "ib0 is ACTIVE at 56 Gb/sec (4X FDR); its error counters cannot be read");
    }

    TEST_CASE("a rate may have a fraction, and a port that is down has none") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        sysfs.write("mlx4_0/ports/1/rate", "2.5 Gb/sec (1X SDR)");
        CHECK(sysfs.ports().at(0).bytes_per_second() == 312'500'000);
        // ib_link_query_port reports SDR for a port that is down.
        sysfs.write("mlx4_0/ports/1/rate", "10 Gb/sec (4X SDR)");
        sysfs.write("mlx4_0/ports/1/state", "1: DOWN");
        CHECK(sysfs.ports().at(0).state == "DOWN");
        CHECK(sysfs.ports().at(0).bytes_per_second() == 0);
    }

    TEST_CASE("a port whose firmware does not answer is down, and keeps its cached GUID") {
        const RdmaSysfs sysfs;
        sysfs.add_mlx4_infiniband(1, first_guid);
        // Each of these returns the error of ib_query_port or ib_query_pkey.
        for (const char* file : {"state", "phys_state", "rate", "lid", "pkeys/0"})
            sysfs.make_unreadable(std::string("mlx4_0/ports/1/") + file);
        const HcaPort port = sysfs.ports().at(0);
        CHECK_FALSE(port.is_up());
        CHECK(port.rate.empty());
        CHECK(port.partitions.empty());
        CHECK(port.guids == std::vector{first_guid});
    }

    TEST_CASE("a host without such cards has no ports") {
        const reboot_reason::Folder folder;
        CHECK(hca_ports(folder.path() / "infiniband").empty());
        CHECK(hca_ports(folder.path()).empty());
    }
}

}  // namespace inquest::netmon::hca_test
