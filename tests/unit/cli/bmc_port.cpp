// The LAN port that a BMC shares. The outputs have the formats of ipmitool 1.8.19.
#include "heartbeat/cli/commands/bmc_port.hpp"

#include "tests/unit/cli/board.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::bmc_port_test {

TEST_CASE("bmc port: each vendor is asked in its own way") {
    const Board board;
    CHECK(board.supermicro(" 00\n").name == "none");
    CHECK(board.supermicro("").name == "none");
    CHECK(board.supermicro(" 01\n").name == "eth0");
    CHECK_FALSE(board.supermicro(" 01\n").is_fallback);
    CHECK(board.supermicro(" 02\n").is_fallback);
    CHECK(board.port(47488, {{"raw 0x30 0x70 0x0c 0", " 01\n"}}).name == "eth0");
    CHECK(board.port(674, {{"delloem lan get active", "\nLOM2\n"}}).name == "eth1");
    CHECK(board.port(674, {{"delloem lan get active", "\ndedicated\n"}}).name == "none");
    CHECK(board.port(343, {}).name == "none");
    CHECK(board.port(343, {{"lan print", "MAC Address             : 00:00:5e:00:53:01\n"}}).name ==
          "eth1");
}

TEST_CASE("bmc port: with a second card only the firmware tells which port is on the board") {
    const Board board;
    board.add_port("eth2", "0000:01:00.0", "00:00:5e:00:53:02");
    CHECK(board.supermicro(" 01\n").name == "onboard port 1");
    board.put("0000:02:00.0/index", "1");
    CHECK(board.supermicro(" 01\n").name == "eth0");
}

TEST_CASE("bmc port: the paths over it are named with their failure domains") {
    const auto paths = *api::parse<api::Paths>(R"({"paths":[
        {"name":"leg-a","fate":"sw-a","local":{"links":[{"name":"eth0"}]}},
        {"name":"leg-b","fate":"sw-b","local":{"links":[{"name":"eth1"}]}},
        {"name":"lan","fate":"lan","local":{"links":[{"name":"bond0"},{"name":"eth0"}]}}]})");
    CHECK(bmc_port_text({"eth0"}, paths) ==
          "the BMC uses eth0, and so shares the failure domain of leg-a (sw-a) and lan");
}

}  // namespace inquest::cli::bmc_port_test
