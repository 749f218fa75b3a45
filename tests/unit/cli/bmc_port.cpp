// The LAN port that a BMC shares. The outputs have the formats of ipmitool 1.8.19.
#include "heartbeat/cli/commands/bmc_port.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>
#include <fstream>
#include <map>

namespace inquest::cli::bmc_port_test {
namespace {

/// Two ports of one chip in a bond, which gives both the address of the first.
struct Board {
    Board() {
        REQUIRE(::mkdtemp(root.data()) != nullptr);
        add_port("eth0", "0000:02:00.0", "00:00:5e:00:53:00");
        add_port("eth1", "0000:02:00.1", "00:00:5e:00:53:01");
    }
    ~Board() {
        std::error_code ignored;
        std::filesystem::remove_all(root, ignored);
    }
    Board(const Board&) = delete;
    Board& operator=(const Board&) = delete;

    void put(const std::string& name, const std::string& value) const {
        const std::filesystem::path file = root + "/" + name;
        std::filesystem::create_directories(file.parent_path());
        std::ofstream(file) << value << "\n";
    }

    void add_port(const std::string& name, const std::string& pci, const std::string& mac) const {
        put(pci + "/class", "0x020000");
        put("net/" + name + "/type", "1");
        put("net/" + name + "/address", "00:00:5e:00:53:00");
        put("net/" + name + "/bonding_slave/perm_hwaddr", mac);
        std::filesystem::create_symlink(root + "/" + pci, root + "/net/" + name + "/device");
    }

    /// Any other command throws.
    SharedBmcPort port(int vendor, std::map<std::string, std::string> outputs) const {
        outputs["mc info"] = fmt::format("Manufacturer ID           : {}\n", vendor);
        outputs.try_emplace("lan print", "MAC Address             : 00:00:5e:00:53:ff\n");
        const auto ipmitool = [&](const std::vector<const char*>& arguments) {
            return outputs.at(fmt::format("{}", fmt::join(arguments, " ")));
        };
        return shared_bmc_port(ipmitool, root + "/net").value_or(SharedBmcPort{"none"});
    }

    SharedBmcPort supermicro(const std::string& mode) const {
        return port(10876, {{"raw 0x30 0x70 0x0c 0", mode}});
    }

    std::string root = std::filesystem::temp_directory_path() / "inquest-bmc-XXXXXX";
};

}  // namespace

TEST_CASE("bmc port: each vendor is asked in its own way") {
    const Board board;
    CHECK(board.supermicro(" 00\n").name == "none");
    CHECK(board.supermicro("").name == "none");
    CHECK(board.supermicro(" 01\n").name == "eth0");
    CHECK_FALSE(board.supermicro(" 01\n").is_fallback);
    CHECK(board.supermicro(" 02\n").is_fallback);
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
    const Json paths = Json::parse(R"({"paths":[
        {"name":"leg-a","fate":"sw-a","local":{"links":[{"name":"eth0"}]}},
        {"name":"leg-b","fate":"sw-b","local":{"links":[{"name":"eth1"}]}},
        {"name":"lan","fate":"lan","local":{"links":[{"name":"bond0"},{"name":"eth0"}]}}]})");
    CHECK(bmc_port_text({"eth0"}, paths) ==
          "the BMC uses eth0, and so shares the failure domain of leg-a (sw-a) and lan");
}

}  // namespace inquest::cli::bmc_port_test
