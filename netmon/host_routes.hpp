// The host routes of detours (docs/reference/detours.md), which a protocol number marks as
// Inquest's. No other route is ever changed.
//
// Every call waits for the kernel. Errors: libnl's. Source: rtnetlink(7).
#pragma once

#include "heartbeat/base/result.hpp"
#include "netmon/link.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace inquest::netmon {

/// Neither iproute2's rt_protos nor FRR uses it. The package's postrm repeats it.
inline constexpr std::uint8_t own_route_protocol = 177;

/// `ip route add TO via VIA dev BY src FROM`, with canonical addresses.
struct HostRoute {
    std::string to;
    std::string via;
    LinkIndex by;
    std::string from;

    friend bool operator==(const HostRoute&, const HostRoute&) = default;
};

struct OwnRoutes {
    std::vector<HostRoute> present;
    std::map<std::string, std::string> failures;  ///< by `to`: why it is not as wanted
};

[[nodiscard]] Result<OwnRoutes> own_routes();

/// Adds the routes that are missing, and deletes all others of Inquest. An address that has a host
/// route of somebody else gets none. Needs CAP_NET_ADMIN.
[[nodiscard]] Result<OwnRoutes> set_own_routes(std::span<const HostRoute> wanted);

}  // namespace inquest::netmon
