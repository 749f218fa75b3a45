// RDMA ports as the kernel's files show them; some drivers leave files out, or write nonsense.
#include "netmon/hca.hpp"

#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::netmon::hca_test {
namespace {

std::string place(const char* device, const char* port, const char* file) {
    return std::string(device) + "/ports/" + port + "/" + file;
}

}  // namespace

TEST_SUITE("netmon.hca") {
    TEST_CASE("a port with all that the kernel tells") {
        const reboot_reason::Folder folder;
        const auto write = [&](const char* file, const char* text) {
            folder.write(place("mlx5_0", "1", file), text);
        };
        write("state", "4: ACTIVE\n");
        write("phys_state", "5: LinkUp\n");
        write("link_layer", "InfiniBand\n");
        write("rate", "100 Gb/sec (4X EDR)\n");
        write("lid", "0x2a\n");
        write("pkeys/0", "0xffff\n");
        write("pkeys/1", "0x8001\n");
        write("pkeys/2", "0x0000\n");
        write("gid_attrs/ndevs/0", "ib0\n");
        write("gid_attrs/types/0", "IB/RoCE v1\n");
        write("gid_attrs/types/1", "IB/RoCE v1\n");
        write("counters/link_downed", "3\n");
        write("counters/symbol_error", "not a number\n");
        write("hw_counters/out_of_sequence", "0\n");

        const std::vector<HcaPort> ports = hca_ports(folder.path());
        REQUIRE(ports.size() == 1);
        const HcaPort& port = ports.front();
        CHECK(port.device == "mlx5_0");
        CHECK(port.port == 1);
        CHECK(port.is_up());
        CHECK(port.physical == "LinkUp");
        CHECK(port.layer == "InfiniBand");
        CHECK(port.rate == "100 Gb/sec (4X EDR)");
        CHECK(port.lid == 42);
        CHECK(port.interface == "ib0");
        CHECK(port.partitions == std::vector<std::string>{"0xffff", "0x8001"});
        CHECK(port.gid_types == std::vector<std::string>{"IB/RoCE v1"});
        REQUIRE(port.faults.size() == 2);
        CHECK(port.faults[0].what == "link_downed");
        CHECK(port.faults[0].times == 3);
        CHECK(port.faults[1].what == "out_of_sequence");
    }

    TEST_CASE("a port of which next to nothing is told is down, and no error") {
        const reboot_reason::Folder folder;
        folder.write(place("rxe0", "1", "state"), "1: DOWN\n");
        folder.write(place("rxe0", "2", "state"), "");
        const std::vector<HcaPort> ports = hca_ports(folder.path());
        REQUIRE(ports.size() == 2);
        CHECK_FALSE(ports[0].is_up());
        CHECK(ports[0].state == "DOWN");
        CHECK(ports[0].faults.empty());
        CHECK_FALSE(ports[1].is_up());
    }

    TEST_CASE("a host without such cards has no ports") {
        const reboot_reason::Folder folder;
        CHECK(hca_ports(folder.path() / "infiniband").empty());
        CHECK(hca_ports(folder.path()).empty());
    }
}

}  // namespace inquest::netmon::hca_test
