// A mainboard's LAN ports in sysfs, and its BMC's answers in the formats of ipmitool 1.8.19.
#pragma once

#include "heartbeat/cli/commands/bmc_port.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

namespace inquest::cli {

/// Two ports of one chip in a bond, which gives both the address of the first.
struct Board {
    explicit Board(const std::string& first = "eth0", const std::string& second = "eth1") {
        REQUIRE(::mkdtemp(root.data()) != nullptr);
        add_port(first, "0000:02:00.0", "00:00:5e:00:53:00");
        add_port(second, "0000:02:00.1", "00:00:5e:00:53:01");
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

}  // namespace inquest::cli
