#include "heartbeat/cli/commands/bmc_port.hpp"

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <sstream>
#include <unistd.h>
#include <utility>

namespace inquest::cli {
namespace {

struct EthernetPort {
    std::string name;
    std::string mac;
    std::string pci;            ///< "0000:02:00.1"
    std::string onboard_index;  ///< the firmware's number, as in `eno1`; empty: none
};

template <typename Stream>
std::string leading_word(Stream stream) {
    std::string found;
    stream >> found;
    return found;
}

/// The value in a line such as "Manufacturer ID   : 674".
std::string ipmitool_field(const std::string& output, const std::string& name) {
    std::istringstream rows(output);
    for (std::string row; std::getline(rows, row);) {
        if (row.starts_with(name))
            return leading_word(std::istringstream(row.substr(row.find(':') + 1)));
    }
    return "";
}

/// In the order of their PCI addresses.
std::vector<EthernetPort> ethernet_ports(const std::filesystem::path& net) {
    std::vector<EthernetPort> ports;
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(net, ignored)) {
        const auto value = [&](const char* file) {
            return leading_word(std::ifstream(entry.path() / file));
        };
        const auto either = [&](const char* file, const char* fallback) {
            return value(file).empty() ? value(fallback) : value(file);
        };
        if (value("type") != "1" || value("device/class").empty()) continue;
        ports.push_back({entry.path().filename(), either("bonding_slave/perm_hwaddr", "address"),
                         std::filesystem::canonical(entry.path() / "device", ignored).filename(),
                         either("device/acpi_index", "device/index")});
    }
    std::ranges::sort(ports, {}, &EthernetPort::pci);
    return ports;
}

/// Without the firmware's numbers, the order is certain only if all ports are on one chip.
std::string onboard_port(const std::vector<EthernetPort>& ports, std::size_t number) {
    const auto numbered =
        std::ranges::find(ports, std::to_string(number), &EthernetPort::onboard_index);
    if (numbered != ports.end()) return numbered->name;
    const auto chip = [](const EthernetPort& port) {
        return port.pci.substr(0, port.pci.find('.'));
    };
    if (number <= ports.size() && chip(ports.front()) == chip(ports.back()))
        return ports[number - 1].name;
    return fmt::format("onboard port {}", number);
}

}  // namespace

std::optional<SharedBmcPort> shared_bmc_port(const Ipmitool& ipmitool,
                                             const std::filesystem::path& net) {
    constexpr const char* supermicro = "10876";
    constexpr const char* supermicro_second = "47488";
    constexpr const char* dell = "674";
    const std::vector<EthernetPort> ports = ethernet_ports(net);
    const std::string vendor = ipmitool_field(ipmitool({"mc", "info"}), "Manufacturer ID");
    if (vendor.empty()) return std::nullopt;
    if (vendor == supermicro || vendor == supermicro_second) {
        // Reads the LAN mode: 0 dedicated, 1 shared, 2 failover.
        const std::string mode =
            leading_word(std::istringstream(ipmitool({"raw", "0x30", "0x70", "0x0c", "0"})));
        if (mode == "01" || mode == "02")
            return SharedBmcPort{.name = onboard_port(ports, 1), .is_fallback = mode == "02"};
    }
    if (vendor == dell) {
        const std::string active =
            leading_word(std::istringstream(ipmitool({"delloem", "lan", "get", "active"})));
        for (const std::size_t number : {1U, 2U, 3U, 4U}) {
            if (active == fmt::format("LOM{}", number))
                return SharedBmcPort{onboard_port(ports, number)};
        }
    }
    const std::string mac = ipmitool_field(ipmitool({"lan", "print"}), "MAC Address");
    const auto same = std::ranges::find(ports, mac, &EthernetPort::mac);
    if (mac.empty() || same == ports.end()) return std::nullopt;
    return SharedBmcPort{same->name};
}

std::string bmc_port_text(const SharedBmcPort& port, const api::Paths& paths) {
    std::vector<std::string> names;
    for (const api::Path& path : paths.paths) {
        const std::string name = path.name, fate = path.fate;
        for (const api::Link& link : path.local.links) {
            if (link.name != port.name) continue;
            names.push_back(fate.empty() || fate == name ? name : name + " (" + fate + ")");
        }
    }
    return fmt::format("the BMC uses {}{}, and so shares the failure domain of {}", port.name,
                       port.is_fallback ? " if its own port has no link" : "",
                       names.empty() ? "any path over that port" : listing(names));
}

std::string bmc_port_here(const Command& command) {
    if (::access("/dev/ipmi0", R_OK | W_OK) != 0) return "";
    const auto ipmitool = [](std::vector<const char*> arguments) {
        arguments.insert(arguments.begin(), "ipmitool");
        return service::output_of(std::move(arguments), std::chrono::seconds(5)).text;
    };
    const auto port = shared_bmc_port(ipmitool, "/sys/class/net");
    if (!port) return "";
    return bmc_port_text(*port,
                         api::ask<api::Paths>(command.run).value_or(api::Answer<api::Paths>{}));
}

}  // namespace inquest::cli
