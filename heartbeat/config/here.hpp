// Is this the right host? The addresses that the configuration gives to this node, against those
// that its interfaces carry.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/config/host_config.hpp"

#include <string>
#include <vector>

namespace inquest::config {

/// One address of one local interface.
struct LocalAddress {
    std::string interface;
    std::string address;  ///< canonical, as in Address::text
    std::string netmask{};
};

/// The addresses of all local interfaces (getifaddrs), IPv4 and IPv6.
Result<std::vector<LocalAddress>> addresses_here();

bool is_in_subnet(const LocalAddress& local, const std::string& address);

/// `init` and `join` refuse an absent address, which is most likely a typing mistake.
enum class Absent : std::uint8_t { tolerated, refused };

/// The addresses of this node that are not where they should be. An absent one is an error only if
/// the files may be another host's: the host has none of them, and node.toml names no interface.
/// Otherwise the daemon starts, and the path is blind until the address comes.
Complaints misplaced(const HostConfig& config, const std::vector<LocalAddress>& here,
                     Absent absent = Absent::tolerated);

}  // namespace inquest::config
