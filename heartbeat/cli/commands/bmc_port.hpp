// Finds the LAN port that this host shares with its BMC, and the paths over that port.
//
// IPMI has no standard query for this. Supermicro and Dell each have their own, and some other BMCs
// use the MAC address of the port. A vendor's command goes only to that vendor's BMC.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

struct SharedBmcPort {
    std::string name;          ///< the interface, or "onboard port 1" if that is not known
    bool is_fallback = false;  ///< the BMC uses it only while its own port has no link
};

/// Runs ipmitool on the local BMC, and returns its output.
using Ipmitool = std::function<std::string(std::vector<const char*>)>;

/// `net` is /sys/class/net. Returns nothing if the BMC has its own port, or does not say.
std::optional<SharedBmcPort> shared_bmc_port(const Ipmitool& ipmitool,
                                             const std::filesystem::path& net);

/// `paths` is the reply to `inquest paths`.
std::string bmc_port_text(const SharedBmcPort& port, const api::Paths& paths);

/// That text for this host; empty if no shared port is known.
std::string bmc_port_here(const Command& command);

}  // namespace inquest::cli
